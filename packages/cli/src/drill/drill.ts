/** `baton drill`: causes a fault and measures it. Without `-ns`, it uses a demo cluster. */
import type { DrillKind } from '@baton/drill'
import { requestDrill, DEMO_DRILLS } from '@baton/demo'
import { connectToDemo, demoOf, type DemoConnection } from '@baton/demo/running'
import { batonCmd, clusterCmd } from '@baton/hadoop/cluster-commands'
import { cmd, shellWord } from '@baton/runtime'
import { CommandFailure, InputError } from '@baton/runtime/command-errors'
import type { CliIo } from '../shared/io/cli-io.ts'
import { printResult } from '../shared/reports/demo-report.ts'
import { runDemo } from '../demo/demo.ts'
import { repeatArguments } from '../shared/cluster/repeat-command.ts'
import type { Invocation } from '../shared/command-line/invocation.ts'
import type { GenericOptions } from '../shared/command-line/generic-options.ts'
import { formatDrillResult } from './card.ts'
import { parseDrillKind } from './drill-kind.ts'

interface Options {
  readonly json?: true
  readonly allowDifferences?: true
  readonly ns?: string
}

export async function runDrill({
  io,
  args: [word],
  options,
  ...generic
}: Invocation<Options>): Promise<number> {
  const kind = parseDrillKind(word)
  const { json = false, ns } = options
  if (ns !== undefined) return drillRunning(io, generic, { ...options, kind, ns })
  const named = demoOf(generic.conf) ?? demoOf(io.env['HADOOP_CONF_DIR'])
  const demo = await connectToDemo(named)
  if (demo !== undefined) return drillKeptDemo(io, demo, kind, json)
  return runDemo(io, { verbose: true, json, tour: [DEMO_DRILLS[kind]], summary: formatDrillResult })
}

async function drillRunning(
  io: CliIo,
  generic: GenericOptions,
  { kind, ns, ...options }: Options & { readonly kind: DrillKind; readonly ns: string },
): Promise<number> {
  if (kind === 'power-off') {
    throw new InputError(
      'power-off works only on the demo cluster, without -ns.',
      `On a real cluster, use isolate, or switch the host off yourself and look at ${batonCmd('status', '--watch')}`,
    )
  }
  const { runOnCluster } = await import('./run-on-cluster.ts')
  const { withTools } = await import('../shared/switchover/tools.ts')
  const args = `${repeatArguments(kind, options)} -ns ${ns}`
  const command = clusterCmd({ program: 'baton', subcommand: 'drill', selection: 'none', args })
  return withTools(io, generic, { ns, reason: 'drill', command }, tools =>
    runOnCluster(tools, kind, options),
  )
}

/** Runs the drill on the cluster that `baton demo --playground` has left running. */
async function drillKeptDemo(
  io: CliIo,
  { socket, configuration }: DemoConnection,
  kind: DrillKind,
  json: boolean,
): Promise<number> {
  const end = await requestDrill(socket, kind, json ? io.stderr : io.stdout)
  if ('result' in end) return printResult(io, end.result, json, formatDrillResult)
  throw new CommandFailure(
    `the running demo cluster could not be used: ${end.pause ?? end.refused}`,
    end.pause && `End the pause with ${cmd`baton --conf ${shellWord(configuration)} resume`}`,
  )
}
