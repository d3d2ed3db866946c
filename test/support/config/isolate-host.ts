import { tmpdir } from 'node:os'
import { clusterVariablesIn, HOST_ROOT } from '../../../packages/runtime/src/node/host-root.ts'
import type { TestProject } from 'vitest/node'

/** The other suites also set up hosts on which Baton must find the daemons. */
const ISOLATED_MODES = ['test', 'ci']

/**
 * Vitest's global setup. It hides a real cluster of this machine from the tests, and from all
 * processes that they start. It comes after `clean-up.ts`, which creates the temporary directory.
 */
export default function setup(project: TestProject): void {
  for (const name of clusterVariablesIn(process.env)) delete process.env[name]
  if (ISOLATED_MODES.includes(project.vite.config.mode)) process.env[HOST_ROOT] = tmpdir()
}
