/**
 * What `baton check` says about clients. Settings that can lose a change are findings. How long the
 * clients would wait for a dead host is only advice, because a long wait is the safe choice.
 */
import { ConfigurationError, getNameNodeIds } from '@baton/hadoop'
import { cmd, durationText } from '@baton/runtime'
import {
  applyRules,
  CLIENT_RULES,
  clientWait,
  nameservicesOf,
  TCP_RETRIES_DEFAULT,
  type ClientWait,
  type Files,
  type Finding,
} from '@baton/diagnosis/check'
import { readTcpRetries } from '@baton/host/resources/tcp-retries'
import { linesText } from '../shared/io/print.ts'
import { wrap, type Page } from '../shared/io/text-page.ts'

/** The estimate for a nameservice, or the invalid value that prevents it. */
export type ClientAdvice = ClientWait | { readonly nameservice: string; readonly problem: string }

/** Returns an entry for each nameservice in this host's files that has a standby. */
export async function clientWaits({ sites }: Files): Promise<readonly ClientAdvice[]> {
  const conf = sites.find(({ isHere }) => isHere)?.conf
  if (conf === undefined) return []
  const tcpRetries = await readTcpRetries()
  return nameservicesOf(conf)
    .filter(nameservice => getNameNodeIds(conf, nameservice).length > 1)
    .map(nameservice => {
      try {
        return clientWait(conf, nameservice, tcpRetries)
      } catch (error) {
        if (!(error instanceof ConfigurationError)) throw error
        return { nameservice, problem: error.message }
      }
    })
}

/** Checks the files of each host. Only this host's kernel can be asked for its parameter. */
export async function clientFindings(
  { sites }: Files,
  isClient: boolean,
): Promise<readonly Finding[]> {
  const ownRetries = await readTcpRetries()
  return sites.flatMap(({ conf, isHere }) =>
    applyRules(CLIENT_RULES, {
      conf,
      isClient,
      tcpRetries: isHere ? ownRetries : TCP_RETRIES_DEFAULT,
    }),
  )
}

export function renderClientWaits(all: readonly ClientAdvice[], page: Page): string {
  if (all.length === 0) return ''
  const lines = [
    ...all.flatMap(advice => wrap(`ADVICE ${describe(advice)}`, page, '  ')),
    ...wrap(
      `  -> run ${cmd`baton client-agent`} on the hosts of applications (this check does not see whether it runs), or see ${cmd`baton client-config --fast`} for older kernels`,
      page,
      '     ',
    ),
  ]
  return linesText([...lines, ''])
}

function describe(advice: ClientAdvice): string {
  const clients = `clients of ${advice.nameservice} with this host's settings`
  if ('problem' in advice) return `the wait of ${clients} is unknown: ${advice.problem}`
  const { waitMs, beforeHadoop34Ms, withAgentMs, limitedBy } = advice
  const wait = `if the host of the active NameNode dies, ${clients} wait up to ${durationText(waitMs)} (${limitedBy})`
  const older = `; clients of Hadoop 3.3 or older wait up to ${durationText(beforeHadoop34Ms)}`
  const agent = `With Baton's controllers, and while ${cmd`baton client-agent`} runs on this host, they wait up to ${durationText(withAgentMs)}`
  return `${wait}${beforeHadoop34Ms === waitMs ? '' : older}. ${agent}`
}
