/** Connects the drill on a real cluster to the terminal, and to the steps of `baton switchover`. */
import { drillCluster, Refusal, type DrillTools } from '@baton/drill/cluster'
import type { ClusterDrillKind } from '@baton/drill'
import { confirm } from '@baton/hadoop'
import { batonCmd } from '@baton/hadoop/cluster-commands'
import { CommandFailure } from '@baton/runtime/command-errors'
import { printResult } from '../shared/reports/demo-report.ts'
import { unlessInterrupted, userName } from '../shared/io/cli-io.ts'
import { runPreflight, type Overrides } from '../shared/switchover/run-preflight.ts'
import { renderPreflight } from '../shared/switchover/render-preflight.ts'
import { moveRole } from '../shared/switchover/move-role.ts'
import { fetchAllEvents, type Tools } from '../shared/switchover/tools.ts'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import { detectPage } from '../shared/io/text-page.ts'
import { formatDrillResult } from './card.ts'

export async function runOnCluster(
  tools: Tools,
  kind: ClusterDrillKind,
  { json = false, ...overrides }: Overrides & { readonly json?: boolean },
): Promise<number> {
  const { io } = tools
  try {
    const result = await drillCluster(toDrillTools(tools, json, overrides), kind)
    return result === undefined
      ? EXIT.interrupted
      : printResult(io, result, json, formatDrillResult)
  } catch (error) {
    if (!(error instanceof CommandFailure) || error.code !== 'failed') throw error
    const start = error instanceof Refusal ? 'Nothing was done: ' : ''
    const see = `See ${batonCmd('status')}`
    throw new CommandFailure(
      tools.completeCommands(start + error.problem + (error.remedy ? '' : '.')),
      tools.completeCommands(error.remedy ? `${error.remedy}. ${see}` : see),
    )
  }
}

function toDrillTools(tools: Tools, json: boolean, overrides: Overrides): DrillTools {
  const { io, nameservice } = tools
  const say = (line: string): void => (json ? io.stderr : io.stdout)(`${line}\n`)
  return {
    ...tools,
    runPreflight: () => runPreflight(tools, undefined, overrides),
    moveRole: move => moveRole(tools, move),
    fetchEvents: () => fetchAllEvents(tools),
    user: userName(io),
    host: io.process.host,
    localAddresses: io.localAddresses,
    say,
    warn: line => io.stderr(`${line}\n`),
    showPreflight: plan => renderPreflight(nameservice, plan, detectPage(io)).forEach(say),
    confirm: question => confirm(io, question),
    unlessInterrupted: run => unlessInterrupted(io, run),
  }
}
