/** Configures Vitest inside Stryker's copy of the checkout. `run.ts` names the tests. */
import { relative } from 'node:path'
import { defineConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { KEPT_THREAD } from './kept-thread.ts'

const TESTS: string[] = JSON.parse(process.env['BATON_TEST_MUTATION_FILES'] ?? '[]')

/** A run ends at its first failure, so the list names the fastest tests first. */
class AsListed extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const place = ({ moduleId }: TestSpecification) => TESTS.indexOf(relative('.', moduleId))
    return files.toSorted((a, b) => place(a) - place(b))
  }
}

export default defineConfig({
  resolve: { conditions: ['source'] },
  ssr: { resolve: { conditions: ['source', 'node', 'import', 'default'] } },
  plugins: [
    {
      // Stryker needs the coverage only of its first run, and counting it slows the tests down.
      name: 'coverage-once',
      transform: code => code.replace('var c = cov.static', 'if (ns.activeMutant) return; $&'),
    },
    {
      // Stryker overrides the option `pool`, so it is set afterwards.
      name: KEPT_THREAD.name,
      configureVitest({ project }) {
        Object.assign(project.config, { pool: KEPT_THREAD.name, poolRunner: KEPT_THREAD })
      },
    },
  ],
  test: {
    include: TESTS,
    setupFiles: ['test/support/config/setup.ts', 'test/mutation/setup.ts'],
    provide: { needsSources: true, isQuick: false },
    sequence: { sequencer: AsListed, setupFiles: 'list' },
    isolate: false,
    cache: false,
    reporters: [{}],
    // A test that fails because the machine is busy would count as having noticed the change.
    testTimeout: 0,
    hookTimeout: 0,
    expect: { poll: { timeout: 600_000 } },
  },
})
