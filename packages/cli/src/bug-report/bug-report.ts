/**
 * `baton bug-report`. It first collects everything in memory, then learns the secrets from the
 * configuration, and only then renders the parts. Nothing else is written to the disk.
 */
import {
  accessSync,
  closeSync,
  constants,
  lstatSync,
  openSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { availableParallelism, loadavg, machine, release, tmpdir, totalmem, type } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { gzipSync } from 'node:zlib'
import { unknownKeyWarnings } from '@baton/diagnosis/settings'
import { Configuration, SENSITIVE } from '@baton/hadoop'
import { BUILD, messageOf } from '@baton/runtime'
import { findHadoopHome } from '@baton/host/configuration/installed-configuration'
import { wholeText } from '@baton/host/collection/collected-text'
import { Collector, readWhole, type ArchiveEntry } from '@baton/host/collection/collector'
import {
  collectConfiguration,
  readIndirectSecrets,
} from '@baton/host/collection/configuration-files'
import { collectLogFiles, collectUnits, usualLogDirectories } from '@baton/host/collection/logs'
import { tar } from '@baton/host/collection/tar'
import { Secrets } from '@baton/host/secrets/secrets'
import { UnusableArgument } from '@baton/runtime/command-errors'
import { versionText } from '../shared/about.ts'
import { findConfiguration } from '../shared/cluster/load-configuration.ts'
import { WITHOUT_SCRIPT_OUTPUT } from '../shared/cluster/script-output.ts'
import type { Invocation } from '../shared/command-line/invocation.ts'
import { printJson } from '../shared/io/print.ts'
import { tableLines } from '../shared/io/table.ts'

interface Options {
  readonly output?: string
  readonly logs?: readonly string[]
  readonly zooCfg?: string
  readonly json?: true
}

/** Each command runs in a process of its own, so that one that hangs or crashes spoils no other. */
const COMMANDS = {
  'status.txt': 'status',
  'status.json': 'status --json',
  'check.txt': 'check',
  'history.txt': 'history --limit 100',
  'explain.txt': 'explain',
  'ensemble.txt': 'ensemble',
}
const NAME_LENGTH_MAX = 90

export async function runBugReport(invocation: Invocation<Options>): Promise<number> {
  const { io, options, overrides, runtime } = invocation
  const now = new Date()
  const folder = safeName(
    `baton-report-${io.process.host}-${now.toISOString().replace(/[-:]|\.\d+/g, '')}`,
  )
  const archive = resolve(options.output ?? join(chooseDirectory(), `${folder}.tar.gz`))
  writing(archive, () => {
    if (lstatSync(archive, { throwIfNoEntry: false })) throw new Error('it exists already')
    accessSync(dirname(archive), constants.W_OK)
  })
  io.progress('Collecting, for at most a minute.\n')
  const collector = new Collector({ ...io.env, [WITHOUT_SCRIPT_OUTPUT]: '1' }, runtime.clock)
  await Promise.all([
    collectVersions(collector, invocation),
    collectCommands(collector, invocation),
    collectFiles(collector, invocation),
    collectUnits(collector),
  ])

  const given = [...overrides, ...Object.entries(io.env)].map(([name, value = '']) => ({
    name,
    value,
  }))
  const settings = [...given, ...collector.settings]
  const conf = Configuration.fromEntries(settings.map(({ name, value }) => [name, value]))
  const indirect = await readIndirectSecrets(collector, settings, conf)
  // An unknown key may be a misspelled secret one. The server's keys come from zoo.cfg.
  const unknown = unknownKeyWarnings(conf).flatMap(({ key = '' }) =>
    key.startsWith('baton.server.')
      ? []
      : { name: SENSITIVE, value: `^${key.replace(/[^\w-]/g, '.')}$` },
  )
  const secrets = new Secrets([...settings, ...indirect, ...unknown])
  const parts = [...byUniqueName(collector.parts, secrets)]
  const files = parts.map(([name, { source }]) => ({ name, source: secrets.clean(source) }))
  const missing = collector.missing
    .map(({ source, why }) => ({ source: secrets.clean(source), why: secrets.clean(why) }))
    .sort((a, b) => a.source.localeCompare(b.source))
  const gaps = missing.map(({ source, why }) => `Missing: ${source}: ${why}\n`).join('')
  const contents = tableLines(files.map(({ name, source }) => [name, source])).join('\n')
  const texts = new Map(parts.map(([name, part]) => [name, part.render(secrets)]))
  texts.set('contents.txt', `${contents}\n\n${gaps}`)
  writing(archive, () => createPrivately(archive, gzipSync(tar(folder, texts, now.getTime()))))

  if (options.json) printJson(io, { archive, files, missing })
  else {
    io.stdout(`${gaps}Wrote ${texts.size} files to ${archive}
Known secrets are removed, but names of hosts, users and files are not.
Read the archive before you publish it: tar -xzOf ARCHIVE | less
`)
  }
  return 0
}

/** In a container with a read-only root, only the data volume and `/dev/shm` may be writable. */
function chooseDirectory(): string {
  return ['.', tmpdir(), '/dev/shm'].find(isWritable) ?? '.'
}

function isWritable(directory: string): boolean {
  try {
    accessSync(directory, constants.W_OK)
    return true
  } catch {
    return false
  }
}

async function collectVersions(collector: Collector, { io }: Invocation): Promise<void> {
  const releaseFile = '/etc/os-release'
  const system = await collector.attempt(releaseFile, () => readWhole(releaseFile).then(wholeText))
  const [, distribution = 'unknown'] = /^PRETTY_NAME="?([^"\n]*)/m.exec(system ?? '') ?? []
  collector.addText(
    { name: 'versions.txt', source: `${io.process.host}, as the user ${io.processUser}` },
    `${versionText(BUILD)}
Node ${process.version}, running ${io.program.join(' ')}
${distribution}, ${type()} ${release()} ${machine()}
${availableParallelism()} processors, load ${loadavg().join(' ')}, ${Math.round(totalmem() / 2 ** 20)} MiB of memory
`,
  )
  const home = await findHadoopHome(io.env)
  const hadoop = home ? join(home, 'bin/hadoop') : 'hadoop'
  await collector.run({ name: 'hadoop-version.txt', source: 'hadoop version' }, [hadoop, 'version'])
}

async function collectCommands(
  collector: Collector,
  { io, conf, overrides }: Invocation,
): Promise<void> {
  const baton = [
    ...io.program,
    ...(conf === undefined ? [] : ['--conf', conf]),
    ...overrides.flatMap(([key, value]) => ['-D', `${key}=${value}`]),
  ]
  await Promise.all(
    Object.entries(COMMANDS).map(([name, line]) =>
      collector.run({ name, source: `baton ${line}` }, [...baton, ...line.split(' ')]),
    ),
  )
}

async function collectFiles(collector: Collector, invocation: Invocation<Options>): Promise<void> {
  const { io, options, runtime } = invocation
  const paths = await collector.attempt('the configuration directory', () =>
    findConfiguration(runtime.disk, io, invocation),
  )
  const zooDirectory = io.env['ZOOCFGDIR']
  const zooCfg = options.zooCfg ?? (zooDirectory ? join(zooDirectory, 'zoo.cfg') : io.defaultZooCfg)
  await collectConfiguration(collector, { ...paths, zooCfg })
  await collectLogFiles(
    collector,
    options.logs ?? usualLogDirectories(collector, io.env, paths?.directory),
  )
}

function byUniqueName(
  parts: readonly ArchiveEntry[],
  secrets: Secrets,
): ReadonlyMap<string, ArchiveEntry> {
  const named = new Map<string, ArchiveEntry>()
  for (const part of parts.toSorted((a, b) => a.name.localeCompare(b.name))) {
    const wanted = safeName(secrets.clean(part.name))
    let name = wanted
    for (let count = 2; named.has(name); count++) name = `${wanted}~${count}`
    named.set(name, part)
  }
  return named
}

function safeName(name: string): string {
  return name.replace(/[^\w./-]/g, '_').slice(0, NAME_LENGTH_MAX)
}

/** This is synchronous, because reads from a hung file system may occupy all of Node's threads. */
function createPrivately(path: string, bytes: Buffer): void {
  const descriptor = openSync(path, 'wx', 0o600)
  try {
    writeFileSync(descriptor, bytes)
  } catch (error) {
    rmSync(path)
    throw error
  } finally {
    closeSync(descriptor)
  }
}

function writing(archive: string, work: () => void): void {
  try {
    work()
  } catch (error) {
    throw new UnusableArgument(
      `cannot write ${archive}: ${messageOf(error)}.`,
      'Name another file with --output',
    )
  }
}
