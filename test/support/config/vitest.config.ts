import { availableParallelism } from 'node:os'
import { fileURLToPath } from 'node:url'
import { defineConfig } from 'vitest/config'
import { parseCLI, type Reporter } from 'vitest/node'
import { REFUSE_SKIPS } from './allowed-skips.ts'
import { LongestFirst } from './longest-first.ts'

// Tests create files for other accounts, and compare modes. Every worker inherits this umask.
process.umask(0o022)

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
const PEERS = 'test/*/peers/**'
/**
 * Matches the tests that take long, because they try new random seeds, reinsert known bugs, or
 * start many processes.
 */
const FULL = '**/*.full.test.ts'
const ALL = ['packages/*/src/**/*.test.ts', 'test/**/*.test.ts']
const SCENARIOS = 'test/simulated/scenarios/scenarios.test.ts'
const GOLDEN = 'packages/zkfc/src/core/controller/zk-failover-controller-golden.test.ts'

/**
 * Matches the files that take a second or more, because they repeat a case for many seeds or crash
 * points, simulate a cluster for a long time, move much data, derive keys, or wait for real
 * processes. CI runs them all.
 * `npm test` runs them only if its arguments select files, as in `npm test -- packages/server`.
 */
const SLOW = '**/*.slow.test.ts'
const { filter, options } = parseCLI(['vitest', ...process.argv.slice(2)])
const selectsFiles = filter.length > 0
/** Watch mode and coverage see only the modules that Vitest loads itself. */
const needsSources = process.argv.includes('watch') || Boolean(options.watch || options.coverage)
/** True for plain `npm test`. */
const isQuick = options.mode === undefined && !selectsFiles && !needsSources

/** The files of each suite, by the value of `--mode`. */
const SUITES: Readonly<Record<string, { include: string[]; exclude: string[] }>> = {
  test: { include: ALL, exclude: [FULL, PEERS, ...(selectsFiles ? [] : [SLOW])] },
  ci: { include: ALL, exclude: [FULL, PEERS] },
  full: { include: ALL, exclude: [PEERS] },
  peers: { include: [`${PEERS}/*.test.ts`], exclude: [FULL] },
  'peers-all': { include: [`${PEERS}/*.test.ts`], exclude: [] },
}

/**
 * A reporter that prints the name of each test file when the file starts. Otherwise there might be
 * no output for a minute, until the file's first test has finished.
 */
const PRINT_FILE_NAME: Reporter = {
  onTestModuleStart: file => void process.stdout.write(`${file.relativeModuleId}\n`),
}

export default defineConfig(({ mode }) => ({
  resolve: { conditions: ['source'] },
  ssr: { resolve: { conditions: ['source', 'node', 'import', 'default'] } },
  test: {
    ...SUITES[mode],
    setupFiles: ['test/support/config/setup.ts'],
    root: ROOT,
    globalSetup: [
      'test/support/clean-up.ts',
      'test/support/config/isolate-host.ts',
      'test/support/config/bundle-program.ts',
    ],
    provide: { needsSources, isQuick },
    sequence: { sequencer: LongestFirst },
    // The quick tests end before V8's most expensive optimization has paid off.
    execArgv: isQuick ? ['--no-turbo-inlining', '--min-semi-space-size=16'] : [],
    // These tests start `baton` hundreds of times, and the cache saves a fifth of each start.
    env: mode === 'peers' ? { NODE_COMPILE_CACHE: `${ROOT}node_modules/.cache/compiled` } : {},
    // Tests read these files and do not import them, so watch mode would not notice a change.
    watchTriggerPatterns: [
      { pattern: /\/simulated\/scenarios\/.*\.txt$/, testsToRun: () => SCENARIOS },
      { pattern: /\/zkfc\/test\/golden\/.*\.txt$/, testsToRun: () => GOLDEN },
    ],
    coverage: {
      include: ['packages/*/src/**/*.ts'],
      exclude: ['**/gen/**'],
      reporter: ['text-summary', 'html'],
    },
    // These timeouts exist only to end a test that hangs. They are long, so that a slow test on a
    // busy machine does not reach them.
    testTimeout: 600_000,
    hookTimeout: 600_000,
    expect: { poll: { timeout: 60_000 } },
    // Only the tests with Hadoop and ZooKeeper get a new process for each file. For most other
    // files, starting a process would take longer than running the tests.
    isolate: mode.startsWith('peers'),
    // Use one more worker than there are processors, because many tests spend their time waiting
    // for child processes and disks. Hadoop and ZooKeeper need much memory and processor time, so
    // only two of their files run at once, or one if the suite includes the largest clusters.
    maxWorkers: { peers: 2, 'peers-all': 1 }[mode] ?? availableParallelism() + 1,
    reporters: [
      ...(mode.startsWith('peers') ? [PRINT_FILE_NAME, 'verbose'] : ['default']),
      ...(process.env['BATON_TEST_REFUSE_SKIPS'] ? [REFUSE_SKIPS] : []),
    ],
  },
}))
