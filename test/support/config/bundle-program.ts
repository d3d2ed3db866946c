import { join, relative } from 'node:path'
import { execa } from 'execa'
import type { TestProject } from 'vitest/node'
import { ROOT } from '../paths.ts'

/** Matches the test files that may start the `baton` program. All others import the sources. */
const STARTS_PROGRAM = /^test\/\w+\/(e2e|peers|surface)\/|\/bug-report\/|\.full\.test\.ts$/
/** This test bundles its own copy, while `.ci/run` packs the bundle of the checkout. */
const HAS_OWN_COPY = /^test\/installation\/decoy\//

/** Vitest's global setup. It bundles the program before each run that needs it. */
export default async function setup(project: TestProject): Promise<void> {
  await bundleFor(project.vitest.state.getPaths())
  project.onTestsRerun(files => bundleFor(files.map(({ moduleId }) => moduleId)))
}

async function bundleFor(paths: readonly string[]): Promise<void> {
  // Two runs in one checkout must not replace the bundle at the same time.
  if (process.env['BATON_TEST_KEEP_BUNDLE']) return
  const files = paths.map(path => relative(ROOT, path))
  if (!files.some(file => STARTS_PROGRAM.test(file) && !HAS_OWN_COPY.test(file))) return
  await execa(process.execPath, [join(ROOT, 'packages/cli/bundle.mjs')], { stdio: 'inherit' })
}
