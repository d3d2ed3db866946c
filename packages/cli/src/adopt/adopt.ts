/** `baton adopt`: moves the running daemons of this host to Baton, and back. */
import { readFile } from 'node:fs/promises'
import { confirm } from '@baton/hadoop'
import {
  carryOut,
  isPart,
  makeOverview,
  PARTS,
  planAdoption,
  RISKS,
  surveyHost,
} from '@baton/setup'
import type { AdoptionPlan, Cluster, Host, Risk } from '@baton/setup'
import { lockHost } from '@baton/setup/node/host-lock'
import { cmd } from '@baton/runtime'
import { CommandFailure, UsageError } from '@baton/runtime/command-errors'
import { DEPLOY_DIRECTORY, locateManual } from '../shared/about.ts'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import type { Invocation } from '../shared/command-line/invocation.ts'
import { WAYS_OUT } from '../shared/io/cli-io.ts'
import { linesText, printJson } from '../shared/io/print.ts'
import { openCluster } from './cluster.ts'
import { overviewText, planLines, planJson, type Result } from './render.ts'
import { detectPage } from '../shared/io/text-page.ts'

interface Options {
  readonly dryRun?: true
  readonly yes?: true
  readonly undo?: true
  readonly wait: number
  readonly accept?: string
  readonly verbose?: true
  readonly json?: true
  readonly probe?: true
}

export async function runAdopt(given: Invocation<Options>): Promise<number> {
  const { io, args, options } = given
  if (options.probe) return (await import('./probe.ts')).runProbe(given)
  const host = await io.host()
  const cluster = openCluster(io, host)
  try {
    if (args.length > 0) return await change(given, host, cluster)
    if (options.undo || options.yes)
      throw new UsageError(`name the parts: ${PARTS.join(', ')} or all`)
    const overview = await makeOverview(host, cluster, io.processUser === 'root')
    if (options.json) printJson(io, overview)
    else io.stdout(overviewText(overview, detectPage(io)))
    return EXIT.ok
  } finally {
    await cluster.close()
  }
}

async function change(given: Invocation<Options>, host: Host, cluster: Cluster): Promise<number> {
  const { io, args, options } = given
  const words = args.map(word => (word === 'zookeeper' ? 'server' : word))
  const unknown = words.find(word => word !== 'all' && !isPart(word))
  if (unknown !== undefined)
    throw new UsageError(`"${unknown}" is no part:`, `name ${PARTS.join(', ')} or all`)
  const accepted = parseRisks(options.accept)
  if (options.json && !options.yes && !options.dryRun)
    throw new UsageError('--json needs --yes or --dry-run')
  if (io.processUser !== 'root') {
    throw new CommandFailure(
      'only root can read and replace daemons:',
      cmd`sudo baton adopt ${args.join(' ')}`,
    )
  }
  const [isAll, isUndo, isDryRun] = [
    words.includes('all'),
    options.undo === true,
    options.dryRun === true,
  ]
  const request = { parts: isAll ? PARTS : words.filter(isPart), isAll, isUndo, isDryRun, accepted }
  const say = (text: string): void => (options.json ? io.stderr : io.stdout)(`${text}\n`)
  const release = isDryRun ? undefined : await lockHost()
  try {
    io.progress('Examining the daemons and the cluster …\n')
    const profile = await readFile(`${DEPLOY_DIRECTORY}/shellprofile.d/baton-units.sh`, 'utf8')
    const plan = planAdoption(await surveyHost({ host, cluster, profile }, request), request)
    const isBrief = !options.verbose && detectPage(io).columns !== undefined
    const lines = planLines(host.name, plan, { isDryRun, isBrief })
    if (!options.json) io.stdout(linesText([...lines, ...locateManual(lines)]))
    const end = (result: Result, failure?: string): number => {
      if (options.json) printJson(io, planJson(host.name, plan, result, failure))
      return result === 'refused' || result === 'failed' ? EXIT.problem : EXIT.ok
    }
    if (plan.refusals.length > 0) return end('refused')
    if (plan.steps.length === 0) return end('unchanged')
    if (isDryRun) return end('planned')
    if (!options.yes && !(await confirm(io, 'Continue?'))) {
      say('Nothing was changed.')
      return EXIT.problem
    }
    const failure = await carryOutToTheEnd(given, { host, cluster, profile, accepted, say }, plan)
    if (failure !== undefined) {
      io.stderr(`${failure}\n`)
      return end('failed', failure)
    }
    // A retirement is complete here, and is no step of the cluster's return to Java.
    const isRetirement = plan.steps.every(({ staysOff }) => staysOff)
    if (!options.json && !isRetirement)
      say(`\nNext: ${(await makeOverview(host, cluster, true, { isUndo })).next}`)
    return end('done')
  } finally {
    release?.()
  }
}

/** Returns the message of a failure. A signal ends the work only while a daemon runs. */
async function carryOutToTheEnd(
  { io, options }: Invocation<Options>,
  run: Omit<Parameters<typeof carryOut>[0], 'waitMs' | 'isInterrupted'>,
  plan: AdoptionPlan,
): Promise<string | undefined> {
  let isInterrupted = false
  const cancel = io.onSignal(WAYS_OUT, () => {
    if (!isInterrupted) run.say('The command ends as soon as the old or the new daemon runs.')
    isInterrupted = true
  })
  try {
    await carryOut(
      { ...run, waitMs: options.wait * 1000, isInterrupted: () => isInterrupted },
      plan,
    )
    return undefined
  } catch (error) {
    if (error instanceof CommandFailure) return error.message
    if (error instanceof Error && 'syscall' in error) {
      return `${error.message}. Correct that, and run the same command again.`
    }
    throw error
  } finally {
    cancel()
  }
}

function parseRisks(text = ''): readonly Risk[] {
  return text
    .split(',')
    .filter(Boolean)
    .map(word => {
      const risk = RISKS.find(one => one === word.trim())
      if (risk === undefined)
        throw new UsageError(`--accept takes ${RISKS.join(', ')}, but not "${word}"`)
      return risk
    })
}
