/**
 * Runs one of the steps that `baton init` has printed, on this host, as root. A step first checks
 * that this is the right host and that the earlier steps were done, and lists all obstacles. Later
 * it stops at the first error, cleans up, and may then be repeated.
 */
import { cmd, DiskError, javaDate, NetworkError, unmarked, withFile } from '@baton/runtime'
import { findLogin } from '@baton/host/access/accounts'
import { must } from '@baton/host/access/commands'
import { CommandFailure, InputError, UsageError } from '@baton/runtime/command-errors'
import { realPath } from '../../operations/replaced-files.ts'
import { convert } from './convert.ts'
import { check, datanode, prepare, standby, start } from './forward.ts'
import { readStepPlan, type StepPlan } from './step-plan.ts'
import { LOG, refusal, STATE_DIRECTORY, Step, type Surroundings } from './step.ts'
import { undo } from './undo.ts'

/** A host remembers that one of these steps is done, and skips it when it is repeated. */
const ONE_TIME_STEPS: Readonly<Record<string, (step: Step) => Promise<void>>> = {
  prepare,
  convert,
  start,
  standby,
  datanode,
}

interface Request {
  readonly directory: string
  readonly name: string
  readonly allowsDifferences: boolean
}

/** Returns false if the step has failed, and has said why. Throws `CommandFailure` if it cannot begin. */
export async function runStep(around: Surroundings, request: Request): Promise<boolean> {
  const { host, runtime, print } = around
  const { name, allowsDifferences } = request
  const directory = await realPath(host, request.directory)
  // These scripts keep their records in a format of their own.
  if (await host.stat(`${directory}/state.sh`)) {
    throw new InputError(
      `${directory} is from an earlier release, and has its own scripts. Run: ${cmd`${directory}/step ${name}`}`,
    )
  }
  const plan = await readStepPlan(host, directory)
  if (!plan.next.has(name)) {
    throw new UsageError(
      `this host has no step "${name}". Its steps are ${plan.stepNames}. See ${directory}/steps.txt`,
    )
  }
  if (allowsDifferences && name !== 'undo') {
    throw new UsageError(`only the step undo has an option. Run: ${cmd`${directory}/step ${name}`}`)
  }
  const found = await requireRightHost(around, plan)
  await must(host, ['sh', '-ec', 'umask 077; mkdir -p "$0/done"; touch "$1"', STATE_DIRECTORY, LOG])
  const lock = await runtime.disk.lock(`${STATE_DIRECTORY}/lock`).catch((error: unknown) => {
    throw error instanceof DiskError && error.code === 'ELOCKED'
      ? new CommandFailure('Another step is running on this host.')
      : error
  })
  const scratch = (await must(host, ['mktemp', '-d', '-p', '/tmp'])).trim()
  const step = new Step({
    ...around,
    ...found,
    plan,
    scratch,
    log: text => appendToLog(around, unmarked(text)),
  })
  try {
    await must(host, ['install', '-d', '-m', '700', '-o', plan.account, `${scratch}/tickets`])
    await must(host, ['chmod', '711', scratch])
    await perform(step, request)
    // The sentence comes from plan.sh, which has no marks, and usually ends with a command.
    print(`Done. ${cmd`${plan.next.get(name)}`}\n`)
    return true
  } catch (error) {
    await cleanUp(step, error)
    print(
      `step: "${name}" is not done. Remove the cause, and repeat it before you go on.\n`,
      'stderr',
    )
    return false
  } finally {
    await must(host, ['rm', '-rf', scratch])
    await lock.release()
  }
}

async function perform(step: Step, { name, allowsDifferences }: Request): Promise<void> {
  if (
    (await step.hasReplacedFiles()) &&
    (await step.host.read(`${STATE_DIRECTORY}/plan`))?.trim() !== step.plan.id
  ) {
    throw new CommandFailure(
      `This host was set up by another run of ${cmd`baton init`}. Use its steps, also to undo them: ${STATE_DIRECTORY}/folder/step`,
    )
  }
  const work = ONE_TIME_STEPS[name]
  if (work === undefined) return name === 'undo' ? undo(step, allowsDifferences) : check(step)
  if (await step.isDone('retired'))
    throw new CommandFailure('"step undo" has begun on this host. Finish it first.')
  if (await step.isDone(name)) return step.say('This step was done before')
  await step.once(name, work)
}

/** The clean-up runs after any error, even after a mistake in this program, because HDFS may be down. */
async function cleanUp(step: Step, cause: unknown): Promise<void> {
  const report = async (error: unknown): Promise<void> => {
    const text = `step: ${error instanceof CommandFailure ? error.message : error instanceof Error ? error.stack : error}`
    step.given.print(`${text}\n`, 'stderr')
    await step.given.log(text)
  }
  step.defersInterrupt = true
  await report(cause)
  await step.onFailure?.(step).catch(report)
}

/** A full disk must not keep a step from bringing the NameNode back, so the text is shown instead. */
async function appendToLog({ host, runtime, print }: Surroundings, text: string): Promise<void> {
  const line = Buffer.from(`${javaDate(host.now())} ${text}\n`)
  await withFile(runtime.disk, LOG, 'write', file => file.append(line)).catch((error: unknown) => {
    if (!(error instanceof DiskError)) throw error
    print(`step: ${LOG} cannot be written (${error.code}): ${text}\n`, 'stderr')
  })
}

/** Returns the account and Hadoop's command, if this is the host of the folder and has both. */
async function requireRightHost({ host, runtime: { network }, env }: Surroundings, plan: StepPlan) {
  const obstacles: string[] = []
  let folder = 'others'
  for (const name of plan.hosts) {
    const addresses = await network.resolve(name).catch((error: unknown) => {
      if (!(error instanceof NetworkError)) throw error
      obstacles.push(`The name ${name} is unknown here. Add it to /etc/hosts.`)
      return []
    })
    for (const address of addresses) {
      if (/^(?:127\.|::1$)/.test(address)) {
        obstacles.push(
          `${name} stands for ${address} here, which other hosts cannot reach. Correct /etc/hosts.`,
        )
      } else if (network.isOwnAddress(address)) {
        folder = name
        break
      }
    }
  }
  if (folder !== plan.folder)
    obstacles.push(`This is the folder ${plan.folder}, but this host needs the folder ${folder}.`)
  const login = await findLogin(host, plan.account)
  if (!login)
    obstacles.push(
      `This host has no user ${plan.account}. Create it, or correct ACCOUNT in ${plan.directory}/plan.sh.`,
    )
  const { stdout } = await host.run(['bash', '-c', 'type -P "$0"', plan.hdfs], {
    env: { PATH: env['PATH'] },
  })
  const hdfs = stdout.trim() || undefined
  if (plan.isNameNode && !hdfs)
    obstacles.push(
      `Hadoop's command hdfs was not found. Correct HDFS in ${plan.directory}/plan.sh.`,
    )
  if (!login || obstacles.length > 0) throw refusal(obstacles)
  return { login, hdfs }
}
