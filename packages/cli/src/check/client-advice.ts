/**
 * The advice of `baton check` on how long the clients on this host would wait for a dead NameNode
 * host. It is not a finding: the files of a daemon's host are right without short timeouts.
 */
import { readFile } from 'node:fs/promises'
import { ConfigurationError, getNameNodeIds } from '@baton/hadoop'
import { durationText } from '@baton/runtime'
import { clientWait, type ClientWait } from '../client-config/client-wait.ts'
import type { Files } from '../core/check/facts.ts'
import { nameservicesOf } from '../core/check/name-nodes.ts'
import { linesText } from '../shared/io/print.ts'
import { wrap, type Page } from '../shared/io/text-page.ts'

const TCP_RETRIES_FILE = '/proc/sys/net/ipv4/tcp_retries2'
const TCP_RETRIES_DEFAULT = 15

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

/** Returns Linux's default on a system that does not show the parameter. */
async function readTcpRetries(): Promise<number> {
  try {
    return Number(await readFile(TCP_RETRIES_FILE, 'utf8'))
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException
    if (!['ENOENT', 'EACCES', 'EPERM'].includes(code)) throw error
    return TCP_RETRIES_DEFAULT
  }
}

export function renderClientWaits(all: readonly ClientAdvice[], page: Page): string {
  if (all.length === 0) return ''
  const lines = [
    ...all.flatMap(advice => wrap(`ADVICE ${describe(advice)}`, page, '  ')),
    ...wrap('  -> baton client-config prints the recommended settings for clients', page, '     '),
  ]
  return linesText([...lines, ''])
}

function describe(advice: ClientAdvice): string {
  const clients = `clients of ${advice.nameservice} with this host's settings`
  if ('problem' in advice) return `the wait of ${clients} is unknown: ${advice.problem}`
  const { waitMs, beforeHadoop34Ms, limitedBy } = advice
  const wait = `if the host of the active NameNode dies, ${clients} wait up to ${durationText(waitMs)} (${limitedBy})`
  if (beforeHadoop34Ms === waitMs) return wait
  return `${wait}; clients of Hadoop 3.3 or older wait up to ${durationText(beforeHadoop34Ms)}`
}
