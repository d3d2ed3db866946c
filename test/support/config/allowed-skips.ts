import type { Reporter } from 'vitest/node'

/** The tests that CI may skip. A pattern is matched against `FILE > SUITE > TITLE`. */
const ALLOWED_SKIPS = [
  // These run in `test:full`.
  /returning-journal-node\.slow\.test\.ts > (the rolls for a JournalNode|if a NameNode is silent)/,
  // Not every npm mirror has the binding for the other architecture.
  /package-npm\.full\.test\.ts > the npm package has the Kerberos binding for x64 and arm64/,
]

/** A reporter that fails the run if any other test was skipped, for example for a missing tool. */
export const REFUSE_SKIPS: Reporter = {
  onTestRunEnd(files) {
    // The tests after a failed hook count as skipped, but their file is reported already.
    for (const file of files.filter(each => each.ok())) {
      for (const test of file.children.allTests('skipped')) {
        const name = `${file.relativeModuleId} > ${test.fullName}`
        if (ALLOWED_SKIPS.some(pattern => pattern.test(name))) continue
        process.stderr.write(
          `FAILED: this test was skipped: ${name}\n` +
            'Install what it needs in .ci/run, or list it in test/support/config/allowed-skips.ts.\n',
        )
        process.exitCode = 1
      }
    }
  },
}
