/** `baton init`: writes the files and the steps that make HDFS highly available. */
import { resolve } from 'node:path'
import { ConfigurationError } from '@baton/hadoop'
import { locateManual } from '../shared/about.ts'
import { InputError, UsageError } from '../shared/command-line/errors.ts'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import { parseGenericOptions } from '../shared/command-line/generic-options.ts'
import type { Invocation } from '../shared/command-line/invocation.ts'
import type { CliIo } from '../shared/io/cli-io.ts'
import { linesText, printJson } from '../shared/io/print.ts'
import { makeFolders } from './folders.ts'
import { findInstallation } from './installation.ts'
import { mergeInto } from './merge.ts'
import { makePlan, type PlanOptions } from './plan.ts'
import { makeReport, noteLines, reportLines } from './report.ts'
import { readSite } from './site.ts'
import { writeDirectory, type Owner } from './write-directory.ts'

interface Options extends PlanOptions {
  readonly conf?: string
  readonly D?: readonly string[]
  readonly out: string
  readonly user?: string
  readonly like?: string
  readonly json?: true
}

export async function runInit(given: Invocation<Options>): Promise<number> {
  try {
    return await init(given)
  } catch (error) {
    // The usual report would add that no files were found, because init looks in more places.
    throw error instanceof ConfigurationError ? new InputError(error.message) : error
  }
}

async function init(typed: Invocation<Options>): Promise<number> {
  const { io, runtime, args, options } = typed
  // Messages advise adding these two options, so they also work at the end of the line.
  const { overrides } = parseGenericOptions((options.D ?? []).flatMap(pair => ['-D', pair]))
  const given = {
    ...typed,
    conf: options.conf ?? typed.conf,
    overrides: [...typed.overrides, ...overrides],
  }
  const directory = resolve(options.out)
  const site = await readSite({ disk: runtime.disk, installation: await findInstallation(given) })
  if (options.like !== undefined) {
    if (args.length > 0) throw new UsageError('--like takes the hosts from its folder: name none')
    const { files, notes } = await mergeInto(site, options.like)
    await writeDirectory(directory, files)
    if (options.json) printJson(io, { directory, notes })
    else io.stdout(linesText(noteLines(notes)))
    return EXIT.ok
  }
  const plan = await makePlan(given, site)
  const owner = userOfSudo(io)
  const report = makeReport(plan, { directory, isRoot: io.processUser === 'root' && !owner })
  await writeDirectory(directory, makeFolders(plan, report), owner)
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
