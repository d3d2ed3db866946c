/** `npm run test:mutation`: runs Stryker once for each area, and prints what the tests missed. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join, relative, resolve } from 'node:path'
import { Stryker } from '@stryker-mutator/core'
import { Command } from 'commander'
import { execaSync } from 'execa'
import { ROOT, temporaryDirectory } from '../support/paths.ts'
import { changedLines, fileOf, groupSources, readDecisions, type Area } from './decisions.ts'

type Result = Awaited<ReturnType<Stryker['runMutationTest']>>[number]

const PERCENT_MIN = 90
const REPORTS = 'node_modules/.cache/mutation'
const SOURCES = [':(glob)packages/*/src/**/*.ts', ':!*.test.ts', ':!*/gen/*']

const HELP = `
Without arguments, the command changes the whole list. A file outside the list gets the tests of its
folder. Only tests that import it by relative paths see the changes. Results are saved after each
area, so use --resume after an interruption, or after adding a test.

The command fails if the tests notice less than ${PERCENT_MIN} % in an area. It leaves the texts of messages
alone. If a missed change breaks a guarantee, add a test that states the guarantee. If it shows that
a condition is needless, delete the condition.`

const command = new Command('npm run test:mutation --')
  .description('Changes the source in small ways, and counts the changes that the tests notice.')
  .argument(
    '[what...]',
    'areas of the list in packages/README.md, files, FILE:LINE or FILE:FROM-TO',
  )
  .option('--since <commit>', 'change the lines of source that differ from this commit')
  .option('--tests <files...>', 'run these test files instead of the nearest ones')
  .option('--resume', 'skip the changes that an unchanged test file has noticed before')
  .option('--workers <count>', 'the number of processes', Number, availableParallelism())
  .addHelpText('after', HELP)
  .parse()
const options = command.opts()

// Stryker changes only copies outside the checkout, so even a run that is killed does no harm.
const copies = temporaryDirectory('mutation')
process.on('exit', copies.remove)

const fromRoot = (path: string): string =>
  relative(ROOT, resolve(process.env['INIT_CWD'] ?? '.', path))

function git(args: string[]): string {
  const { failed, stdout, stderr } = execaSync('git', [...args, '--', ...SOURCES], {
    reject: false,
  })
  return failed ? command.error(`git ${args[0]} failed: ${stderr}`) : stdout
}

function chooseAreas(): Area[] {
  const decisions = readDecisions()
  if (command.args.length === 0 && options.since === undefined) return decisions
  const named = command.args.flatMap(typed => {
    const word = typed.replace(/:(\d+)$/, ':$1-$1')
    const row = decisions.find(({ name }) => name === word)
    if (row !== undefined) return row.sources
    if (fileOf(word).endsWith('.ts') && existsSync(fileOf(fromRoot(word)))) return fromRoot(word)
    const names = decisions.map(({ name }) => name).join(', ')
    return command.error(`"${word}" is neither a source file nor one of the areas ${names}`)
  })
  if (options.since === undefined) return groupSources(named)
  const changed = changedLines(git(['diff', '-U0', '--no-prefix', '--no-color', options.since]))
  const added = git(['ls-files', '--others', '--exclude-standard']).split('\n').filter(Boolean)
  return groupSources([...named, ...changed, ...added])
}

/**
 * Stryker also counts a run that exceeds its time, which may only show that the machine is busy.
 * Here a timeout counts only if Stryker has found an endless loop by counting its rounds.
 */
function isNoticed({ status, statusReason = '' }: Result): boolean {
  return status === 'Killed' || (status === 'Timeout' && statusReason.startsWith('Hit limit'))
}

/** Stryker would otherwise not repeat a run that was too slow, or whose test has a better helper. */
function keepOnlyNoticed(path: string): void {
  if (!existsSync(path)) return
  const report = JSON.parse(readFileSync(path, 'utf8'))
  for (const file of Object.values<{ mutants: Result[] }>(report.files)) {
    file.mutants = file.mutants.filter(isNoticed)
  }
  writeFileSync(path, JSON.stringify(report))
}

const reportOf = ({ name }: Area): string => join(REPORTS, name.replaceAll('/', '-'))

async function mutate(area: Area): Promise<Result[]> {
  const tests = options.tests?.map(fromRoot) ?? area.tests
  if (tests.length === 0) command.error(`No test is near ${area.sources[0]}. Use --tests.`)
  process.env['BATON_TEST_MUTATION_FILES'] = JSON.stringify(tests)
  keepOnlyNoticed(`${reportOf(area)}.json`)
  const results = await new Stryker({
    mutate: [...area.sources],
    testRunner: 'vitest',
    vitest: { configFile: 'test/mutation/vitest.config.ts', related: false },
    plugins: ['@stryker-mutator/vitest-runner', './test/mutation/messages.mjs'],
    ignorers: ['messages'],
    tempDirName: copies.path,
    ignorePatterns: ['dist', '/coverage'],
    disableTypeChecks: false,
    concurrency: options.workers,
    timeoutMS: 20_000,
    maxTestRunnerReuse: 500,
    incremental: true,
    incrementalFile: `${reportOf(area)}.json`,
    reporters: ['progress', 'html'],
    htmlReporter: { fileName: `${reportOf(area)}.html` },
    logLevel: 'warn',
    warnings: { slow: false },
  }).runMutationTest()
  // Stored results for lines outside this run come back too, but without a number as their id.
  return results.filter(({ id, status }) => status !== 'Ignored' && /^\d+$/.test(id))
}

function describeMissed({ fileName, location: { start, end }, replacement, status }: Result) {
  const line = readFileSync(fileName, 'utf8').split('\n')[start.line - 1] ?? ''
  const original = line.slice(start.column - 1, end.line > start.line ? undefined : end.column - 1)
  const place = `${relative(ROOT, fileName)}:${start.line}`
  return `${place} ${status}: ${original} -> ${replacement.replaceAll(/\s+/g, ' ')}`
}

const areas = chooseAreas()
if (!options.resume) for (const area of areas) rmSync(`${reportOf(area)}.json`, { force: true })
const scores = {}
for (const [at, area] of areas.entries()) {
  console.log(`== ${area.name} (${at + 1} of ${areas.length})`)
  const results = await mutate(area)
  if (results.length === 0 && options.since === undefined)
    command.error(`Stryker finds nothing to change in ${area.sources.join(', ')}.`)
  const missed = results.filter(result => !isNoticed(result))
  for (const result of missed.sort((a, b) => Number(a.id) - Number(b.id))) {
    console.log(describeMissed(result))
  }
  const noticed = results.length - missed.length
  const percent = missed.length === 0 ? 100 : Math.floor((1000 * noticed) / results.length) / 10
  console.log(`The tests noticed ${noticed} of ${results.length} changes: ${reportOf(area)}.html`)
  scores[area.name] = { changes: results.length, noticed, percent }
  if (percent < PERCENT_MIN) process.exitCode = 1
}
if (areas.length === 0) console.log(`No line of source differs from ${options.since}.`)
else console.table(scores)
if (process.exitCode) console.error(`The tests must notice ${PERCENT_MIN} % in each area.`)
