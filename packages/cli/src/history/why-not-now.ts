/**
 * `baton explain --why-not`: shows the findings of `baton status`, and what each controller is
 * waiting for.
 */
import type { Configuration } from '@baton/hadoop'
import { whyNot } from '@baton/zkfc'
import type { CliIo } from '../cli-io.ts'
import { linesText, printJson } from '../print.ts'
import { queryStatusOnce } from '../status/watches.ts'
import { renderJudgement } from '../status/render.ts'
import { detectPage } from '../text-page.ts'
import { stoppedControllers, type Collected } from './collect-events.ts'
import { renderWhyNot } from './render-history.ts'

/**
 * Prints why no failover is happening. Returns false if there is neither a live status nor a stored
 * event to explain it from.
 */
export async function explainWhyNot(
  io: CliIo,
  conf: Configuration,
  { ns, json }: { readonly ns: string | undefined; readonly json: boolean },
  { events, own, nodes }: Collected,
): Promise<boolean> {
  const runtime = await io.runtime()
  const [nameservices, stopped] = await Promise.all([
    queryStatusOnce(io, conf, ns),
    stoppedControllers(own, runtime),
  ])
  const findings = whyNot(events, nodes, stopped)
  if (findings.length === 0 && nameservices.length === 0) return false
  if (json) {
    printJson(io, { findings, nameservices })
    return true
  }
  const page = detectPage(io)
  const judged = nameservices.flatMap(status => [...renderJudgement(status, page), ''])
  // If a live status is printed, it already contains advice. So remove the advice from the findings
  // that were derived from stored events.
  const shown = nameservices.length === 0 ? findings : findings.map(({ advice: _, ...one }) => one)
  io.stdout(linesText(judged) + renderWhyNot(shown))
  return true
}
