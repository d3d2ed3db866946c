import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { InvalidArgumentError } from 'commander'
import { cleanUpAfterUs } from '../support/clean-up.ts'
import { program, someOf, wholeNumber } from '../support/program.ts'
import { benchApplications, MAIN_ROWS, ROW_NAMES } from './applications.ts'
import { benchBusy, BUSY_FIGURES, MAIN_FIGURES } from './busy/busy.ts'
import { benchClientAgent, SOCKET_COUNTS } from './client-agent.ts'
import { benchClient, CLIENT_FIGURES } from './client.ts'
import { benchEnsemble, ENSEMBLE_FIGURES } from './ensemble.ts'
import { benchFailover, FAILOVER_FIGURES } from './failover.ts'
import { benchGrowth, GROWTH_FIGURES } from './growth/growth.ts'
import { benchJournal, JOURNAL_FIGURES } from './journal.ts'
import { benchLarge, LARGE_FIGURES } from './large/large.ts'
import { benchMixedLoads, MIXED_FIGURES } from './mixed/mixed.ts'
import { benchPods, POD_WORKS } from './pods.ts'
import { benchRest, REST_FIGURES } from './rest.ts'
import { benchRouters, ROUTER_SIDES } from './routers.ts'
import { benchSecured, SECURED_FIGURES } from './secured.ts'
import { benchWaiting, WAITING_FIGURES } from './waiting.ts'

const benches = program('bench').description(
  'Measures Baton beside the Java programs on this machine, and prints Markdown tables.',
)

function positiveNumber(text) {
  if (wholeNumber(text) > 0) return Number(text)
  throw new InvalidArgumentError('The number must be 1 or more.')
}

/** Adds a subcommand. `measure` gets the parsed options and returns Markdown tables. */
function bench(name, figures, measure, runs = 5, parseRuns = positiveNumber) {
  return benches
    .command(name)
    .option('--runs <count>', 'how often each side, Java or Baton, is measured', parseRuns, runs)
    .option('--only <figure,...>', `run only some of: ${figures.join(' ')}`, someOf(figures))
    .action(async options => {
      cleanUpAfterUs()
      process.stdout.write(`${await measure({ only: [], ...options })}\n`)
    })
}

const CONTROLLERS = ['java', 'baton']
// With `--runs 0`, this benchmark prints the results that it already has.
bench('applications', ROW_NAMES, benchApplications, 3, wholeNumber)
  .summary('what HDFS applications wait when a NameNode or its host fails; needs root')
  .description(`Needs root. Without --only, it measures these failures: ${MAIN_ROWS.join(' ')}`)
  .option(
    '--controllers <kind,...>',
    'the controllers to measure',
    someOf(CONTROLLERS),
    CONTROLLERS,
  )
  .option(
    '--clusters <count>',
    'how many clusters run at once; each needs 1.3 GB',
    text => Math.max(1, wholeNumber(text)),
    2,
  )
  .option(
    '--results <file>',
    'each result is appended to this file; the runs that it already has are not repeated',
    join(tmpdir(), `baton-applications-${Date.now()}.jsonl`),
  )

bench('busy', BUSY_FIGURES, benchBusy, 1)
  .summary('changes of roles while clients write thousands of edits a second; needs root')
  .description(`Needs root. Without --only, it measures: ${MAIN_FIGURES.join(' ')}`)
  .option('--edits <count>', 'edits a second; the figure "rate" begins there', positiveNumber, 5000)
  .option('--setup <choices>', 'more choices of a schedule, such as tailing=short', '')
  .option(
    '--controllers <kind,...>',
    'the sides to measure, in this order',
    someOf(CONTROLLERS),
    CONTROLLERS.toReversed(),
  )

bench('client-agent', SOCKET_COUNTS, benchClientAgent, 1).description(
  'the processor time, requests and memory of the client agent, in one run; needs root',
)

bench('routers', ROUTER_SIDES, benchRouters, 3).description(
  "what an application behind a Router waits when the active NameNode's host is lost; needs root",
)

bench('pods', POD_WORKS, benchPods, 3).description(
  "what a pod on Kubernetes waits when the active NameNode's node is lost; needs root",
)

function dataNodeCount(text) {
  if (wholeNumber(text) >= 3) return Number(text)
  throw new InvalidArgumentError('Each block has three replicas, so the number must be 3 or more.')
}

bench('large', LARGE_FIGURES, benchLarge, 1, wholeNumber)
  .description('controllers beside NameNodes of production size; needs root and 8 GB of memory')
  .option('--files <count>', 'files with one block each', wholeNumber, 2_000_000)
  .option('--datanodes <count>', 'simulated DataNodes', dataNodeCount, 2000)
  .option('--clients <count>', 'simulated clients with one connection each', wholeNumber, 15_000)
  .option('--rest-seconds <count>', 'how long the share of a core is measured', positiveNumber, 30)
  .option(
    '--controllers <kind,...>',
    'the controllers to measure, in this order',
    someOf(CONTROLLERS),
    CONTROLLERS.toReversed(),
  )
  .option(
    '--results <file>',
    'each result is appended to this file, and is not measured again; --runs 0 only prints them',
    join(tmpdir(), `baton-large-${Date.now()}.jsonl`),
  )

const checkout = folder => resolve(process.env['INIT_CWD'] ?? '', folder)
const BASELINE = [
  '--baseline <folder>',
  "compare with the Baton of this bundled checkout instead of Java's programs",
  checkout,
] as const

bench('rest', REST_FIGURES, benchRest, 3)
  .description("each daemon's processor time and memory in a quiet cluster with real NameNodes")
  .option('--seconds <count>', 'the length of a run', positiveNumber, 60)
  .option('--warm-up-seconds <count>', 'the wait before the first run', wholeNumber, 180)
  .option('--baseline <folder>', 'also measure the Baton of this bundled checkout', checkout)

bench('failover', FAILOVER_FIGURES, benchFailover, 10)
  .description('controllers that are restarted, stopped or queried, beside real NameNodes')
  .option(...BASELINE)

bench('waiting', WAITING_FIGURES, benchWaiting, 21)
  .description(
    'clients that wait for each answer, also against minimal programs in Node and C; needs cc',
  )
  .option(...BASELINE)

bench('mixed', MIXED_FIGURES, benchMixedLoads, 3)
  .description('storms beside other loads, at a usual size and at ten times that')
  .option(...BASELINE)

const KINDS = ['apache', 'baton']
bench('ensemble', ENSEMBLE_FIGURES, ({ batonLine: batonLines = [], ...options }) =>
  benchEnsemble({ ...options, batonLines }),
)
  .description('three coordination servers; "mixed": of both kinds, "growth": more of them')
  .option('--kinds <kind,...>', 'the kinds of server to measure', someOf(KINDS), KINDS)
  .option(
    '--baton-line <key=value>',
    "for the zoo.cfg of Baton's servers; may be repeated",
    (line, lines = []) => [...lines, line],
  )

bench('journal', JOURNAL_FIGURES, benchJournal)
  .description('a JournalNode alone, three beneath a real NameNode, three whose writer is killed')
  .option(
    '--segment-mb <count>',
    'the size of the segment that is recovered or fetched; three copies go into the temporary directory',
    wholeNumber,
    1024,
  )
  .option(
    '--segments <count>',
    'the number of segments for backlog and restore',
    positiveNumber,
    200_000,
  )

bench('client', CLIENT_FIGURES, benchClient).description(
  'our client beside the Java one, Curator and another for Node, on one Apache ZooKeeper',
)

bench('secured', SECURED_FIGURES, benchSecured).description(
  'what TLS and Kerberos cost; needs a KDC (krb5-kdc krb5-admin-server krb5-user)',
)

bench('growth', GROWTH_FIGURES, benchGrowth, 3).description(
  'the processor time of features at a usual size and at ten times that; needs GNU time and a KDC',
)

await benches.parseAsync()
