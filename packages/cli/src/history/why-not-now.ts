/**
 * `baton explain --why-not`: shows the findings of `baton status`, and what each controller is
 * waiting for.
 */
import { commandCompleter, completeFields } from '@baton/hadoop'
import type { Configuration } from '@baton/hadoop'
import { whyNot, type RoleExplanation } from '@baton/zkfc'
import { stoppedControllers, type Collected } from '@baton/diagnosis/history/collect-events'
import type { CliIo } from '../shared/io/cli-io.ts'
import { linesText, printJson } from '../shared/io/print.ts'
import { queryStatusOnce } from '../shared/cluster/query-once.ts'
import { renderJudgement } from '../shared/reports/render-status.ts'
import { detectPage } from '../shared/io/text-page.ts'
import { renderWhyNot } from './render-history.ts'

/** The stored events are those of Baton's controller, which Hadoop's has replaced since. */
const OF_HADOOP = {
  reason: "its controller is now Hadoop's own, which records no events",
  advice: "read hadoop-*-zkfc-*.log in Hadoop's log folder on its host",
}

interface Question {
  readonly ns: string | undefined
  readonly json: boolean
  /** True if the output has to name the nameservices. */
  readonly hasSeveral: boolean
}

/**
 * Prints why no failover is happening. The explanation is based on the status of the running
 * daemons and on the controllers' stored events. Returns false if neither is available.
 */
export async function explainWhyNot(
  io: CliIo,
  conf: Configuration,
  { ns, json, hasSeveral }: Question,
  { events, own, nodes }: Collected,
): Promise<boolean> {
  const runtime = await io.runtime()
  const [nameservices, stopped] = await Promise.all([
    queryStatusOnce(io, conf, ns, { isPatient: true, mayDump: false }),
    stoppedControllers(own, runtime),
  ])
  const silent = nameservices.flatMap(({ nameservice, nameNodes }) =>
    nameNodes.flatMap(({ id, controller }) =>
      controller?.isAlive === false ? `${nameservice} ${id}` : [],
    ),
  )
  const isHadoops = ({ nameserviceId, namenodeId }: RoleExplanation): boolean =>
    nameservices
      .find(({ nameservice }) => nameservice === nameserviceId)
      ?.nameNodes.find(({ id }) => id === namenodeId)?.controller?.software.implementation ===
    'java'
  const findings = whyNot(events, nodes, stopped, new Set(silent))
    .map(one => (isHadoops(one) ? { ...one, ...OF_HADOOP } : one))
    .map(one =>
      completeFields(commandCompleter(conf, one.nameserviceId), one, ['reason', 'advice']),
    )
  if (findings.length === 0 && nameservices.length === 0) return false
  if (json) {
    printJson(io, { findings, nameservices })
    return true
  }
  const page = detectPage(io)
  const names = new Set(nameservices.map(({ nameservice }) => nameservice))
  const sections = nameservices.map(status => {
    // The status has its own advice, so that of the stored events is left out.
    const shown = findings
      .filter(({ nameserviceId }) => nameserviceId === status.nameservice)
      .map(({ advice: _, ...one }) => one)
    return linesText([...renderJudgement(status, page), '']) + renderWhyNot(shown)
  })
  const unasked = findings.filter(({ nameserviceId }) => !names.has(nameserviceId))
  const others = renderWhyNot(unasked, hasSeveral)
  io.stdout([others, ...sections].filter(text => text !== '').join('\n'))
  return true
}
