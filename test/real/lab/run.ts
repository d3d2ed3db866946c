import { randomInt } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join, resolve } from 'node:path'
import { cleanUpAfterUs } from '../../support/clean-up.ts'
import { classesOf } from '../../support/java.ts'
import { ROOT } from '../../support/paths.ts'
import { program, someOf, wholeNumber } from '../../support/program.ts'
import { Campaign, readResults } from './campaign.ts'
import { FIRST_SEED_WITH_LATE_CONTROLLERS, generate, SEEDS_PER_CLUSTER } from './generate.ts'
import { formatPrices, formatTable, formatViolations, verdictOf } from './results.ts'
import { ROWS, WATCHDOG_ROWS } from './rows.ts'
import { formatSchedule, parseSchedule, shorten } from './schedule.ts'

const KINDS = ['baton', 'java']

const command = program('chaos')
  .description(
    "Causes random failures in a real HDFS, under Baton's controllers and under Hadoop's. Needs " +
      'root and nftables. Exits with 1 if a change is lost, or if two runs show the same violation. ' +
      'The head of test/real/lab/schedule.ts explains the text of a schedule.',
  )
  .option('--seed <number>', 'the first seed (default: a random one)', wholeNumber)
  .option('--seeds <count>', 'the number of seeds', wholeNumber, 100)
  .option('--minutes <count>', 'begin no run after this time; 0 prints the table', wholeNumber, 10)
  .option(
    '--setup <choices>',
    'add these to the setup line of each seed; "edits=3000" makes a busy site',
    '',
  )
  .option('--print', 'only print the schedules')
  .option(
    '--replay <file...>',
    'run the schedules in these files, such as test/real/lab/found/*, and no seeds',
  )
  .option('--rows <pattern>', 'run the matching rows of test/real/lab/rows.ts, and no seeds')
  .option('--shorten', 'look for a shorter schedule with the same violation')
  .option(
    '--controllers <kind,...>',
    "the controllers to run; java is Hadoop's",
    someOf(KINDS),
    KINDS,
  )
  .option('--baton <folder>', 'the bundled checkout to test', folder => resolve(folder), ROOT)
  .option(
    '--results <file>',
    'each result is appended to this file; the runs that it already has are not repeated, and ' +
      'processes that have the same file share the schedules',
    join(tmpdir(), `baton-chaos-${Date.now()}.jsonl`),
  )
  .parse()
const options = command.opts()

const tell = line => void process.stdout.write(`${line}\n`)
const {
  seed = FIRST_SEED_WITH_LATE_CONTROLLERS + randomInt(1e6),
  seeds,
  minutes,
  replay,
  rows,
} = options
if (!existsSync(join(options.baton, 'packages/cli/dist/program/bin.js'))) {
  command.error(`--baton: ${options.baton} is no checkout in which npm run bundle has run`)
}
if (minutes === 0 && !existsSync(options.results)) {
  command.error('--minutes 0 prints the table of earlier runs. Name their file with --results')
}

function readSchedule(file) {
  try {
    const bytes = readFileSync(file)
    if (bytes.includes(0)) throw new Error('a schedule must be saved as UTF-8')
    return parseSchedule(bytes.toString())
  } catch (error) {
    return command.error(`${file}: ${error.message}`)
  }
}

function withChoices(schedule) {
  try {
    return parseSchedule(formatSchedule(schedule).replace('\n', ` ${options.setup}\n`))
  } catch (error) {
    return command.error(`--setup: ${error.message}`)
  }
}

function matchingRows(pattern) {
  try {
    const matching = [...ROWS, ...WATCHDOG_ROWS].filter(({ name }) =>
      new RegExp(pattern).test(name),
    )
    if (matching.length === 0)
      throw new Error(`no row matches ${pattern}. --rows . --print lists them`)
    return matching
  } catch (error) {
    return command.error(`--rows: ${error.message}`)
  }
}

/** Each schedule has a name. A process takes all schedules of a `share`, which fit one cluster. */
const schedules =
  replay?.map(file => ({ name: basename(file), schedule: readSchedule(file) })) ??
  (rows === undefined ? undefined : matchingRows(rows)) ??
  Array.from({ length: seeds }, (_, at) => ({
    name: `seed ${seed + at}`,
    schedule: withChoices(generate(seed + at)),
    share: `seeds ${Math.floor((seed + at) / SEEDS_PER_CLUSTER)}`,
  }))

async function judge(campaign, name, schedule) {
  const [violation] = await campaign.judge(name, schedule)
  if (violation === undefined || !options.shorten) return
  const shortest = await shorten(schedule, async shorter =>
    (await campaign.judge(`part of ${name}`, shorter)).some(each => each.kind === violation.kind),
  )
  tell(`# The shortest form of ${name} that was found\n${formatSchedule(shortest)}\n`)
}

if (options.print) {
  for (const { name, schedule } of schedules) tell(`# ${name}\n${formatSchedule(schedule)}\n`)
} else {
  cleanUpAfterUs()
  tell(`# The results go to ${options.results}, and the logs to ${options.results}.logs.`)
  // On a new machine this fetches Hadoop, which must not stall a cluster or use up the minutes.
  if (minutes > 0) for (const name of ['Application', 'TroubledNameNode']) classesOf(name)
  const campaign = new Campaign({ ...options, deadline: Date.now() + minutes * 60_000, tell })
  const errors = []
  for (const { name, schedule, share = name } of schedules) {
    if (!campaign.hasTime || !(await campaign.claim(share))) continue
    await judge(campaign, name, schedule).catch(error => {
      tell(`# ${error.stack}\n`)
      errors.push(`${name} did not run to its end: ${error.message.split('\n')[0]}`)
    })
  }
  await campaign.close()
  const results = readResults(options.results)
  const violations = formatViolations(results)
  tell([formatTable(results), '', ...formatPrices(results), ...violations, ...errors].join('\n'))
  if (violations.length === 0) tell(`The checker found no violation in ${results.length} runs.`)
  const isViolated = results.some(each => verdictOf(results, each.schedule).confirmed.length > 0)
  if (isViolated || errors.length > 0) process.exitCode = 1
}
