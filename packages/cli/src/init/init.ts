/** `baton init`: writes the files and the steps that make HDFS highly available. */
import { resolve } from 'node:path'
import { ConfigurationError } from '@baton/hadoop'
import { makeFolders, makePlan, makeReport, mergeInto, readSite, runStep } from '@baton/setup'
import type { PlanOptions } from '@baton/setup'
import { createNodeMachine, findInstallation, writeDirectory, type Owner } from '@baton/setup/node'
import { unmarked } from '@baton/runtime'
import { CommandFailure, InputError, UsageError } from '@baton/runtime/command-errors'
import { DEPLOY_DIRECTORY, locateManual } from '../shared/about.ts'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import { parseGenericOptions } from '../shared/command-line/generic-options.ts'
import type { Invocation } from '../shared/command-line/invocation.ts'
import { WAYS_OUT, type CliIo } from '../shared/io/cli-io.ts'
import { linesText, printJson } from '../shared/io/print.ts'
import { noteLines, reportLines } from './report-text.ts'

interface Options extends PlanOptions {
  readonly conf?: string
  readonly D?: readonly string[]
  readonly out: string
  readonly user?: string
  readonly like?: string
  readonly step?: string
  readonly allowDifferences?: true
  readonly json?: true
}

export async function runInit(given: Invocation<Options>): Promise<number> {
  try {
    return await (given.options.step === undefined ? init(given) : step(given))
  } catch (error) {
    // The usual report would add that no files were found, because init looks in more places.
    if (!(error instanceof ConfigurationError)) throw error
    throw new InputError(error.message).advising(error.remedy)
  }
}

async function step({ io, runtime, args, options }: Invocation<Options>): Promise<number> {
  const { like: directory, step: name = '', allowDifferences = false } = options
  if (directory === undefined || args.length > 0)
    throw new UsageError('--step takes one name, and needs --like FOLDER')
  if (io.processUser !== 'root') throw new CommandFailure('run the steps as root')
  const interrupt = new AbortController()
  const cancel = io.onSignal(WAYS_OUT, () => {
    io.stderr('step: Interrupted. The step ends as soon as that is safe, and cleans up.\n')
    interrupt.abort()
  })
  const print = (text: string, stream?: 'stderr') =>
    stream || options.json ? io.stderr(text) : io.stdout(text)
  const host = await io.host()
  const around = { host, runtime, env: io.env, print, interrupted: interrupt.signal }
  const request = { directory: resolve(directory), name, allowsDifferences: allowDifferences }
  return (await runStep(around, request).finally(cancel)) ? EXIT.ok : EXIT.problem
}

async function init(typed: Invocation<Options>): Promise<number> {
  const { io, runtime, args, options } = typed
  // Messages advise adding these two options, so they also work at the end of the line.
  const { overrides } = parseGenericOptions((options.D ?? []).flatMap(pair => ['-D', pair]))
  const directory = resolve(options.out)
  const machine = createNodeMachine(runtime, await io.host())
  const installation = await findInstallation(machine, {
    conf: options.conf ?? typed.conf,
    user: options.user,
    env: io.env,
    defaultConfDirectory: io.defaultConfDirectory,
  })
  const site = await readSite({ machine, installation })
  if (options.like !== undefined) {
    if (args.length > 0)
      throw new UsageError('--like takes the hosts from its folder:', 'name none')
    const { files, notes } = await mergeInto(site, options.like)
    await writeDirectory(directory, files)
    if (options.json) printJson(io, { directory, notes })
    else io.stdout(linesText(noteLines(notes)))
    return EXIT.ok
  }
  const plan = await makePlan(
    { args, options, overrides: [...typed.overrides, ...overrides] },
    site,
  )
  const owner = userOfSudo(io)
  const report = makeReport(plan, { directory, isRoot: io.processUser === 'root' && !owner })
  const stepsText = unmarked(linesText(reportLines(report)))
  const folders = await makeFolders(plan, report, { deployDirectory: DEPLOY_DIRECTORY, stepsText })
  await writeDirectory(directory, folders, owner)
  if (options.json) printJson(io, report)
  else
    io.stdout(
      linesText([
        ...reportLines(report),
        ...locateManual(report.notes).flatMap(line => ['', line]),
      ]),
    )
  return EXIT.ok
}

/** The user of `sudo baton init` must own the folders, to copy them without a login as root. */
function userOfSudo({ env, processUser }: CliIo): Owner | undefined {
  const [uid, gid] = [Number(env['SUDO_UID']), Number(env['SUDO_GID'])]
  return processUser === 'root' && uid > 0 && gid >= 0 ? { uid, gid } : undefined
}
