import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import type { TestProject } from 'vitest/node'
import { fetchPeers } from './java.ts'
import { ROOT } from './paths.ts'

/**
 * Vitest's global setup. It arranges for the tests' temporary files, including Vitest's own, to be
 * removed at the end of the run.
 */
export default function setup(project: TestProject): void {
  cleanUpAfterUs(project.tmpDir)
  if (project.vite.config.mode.startsWith('peers')) fetchPeers()
}

/**
 * Puts all later temporary files into one folder, and starts a watchdog process. When this process
 * exits, even by Ctrl-C or `kill -9`, the watchdog kills what the tests started and removes the
 * folder.
 */
export function cleanUpAfterUs(...others: readonly string[]): void {
  const folder = mkdtempSync(join(tmpdir(), 'baton-test-'))
  const args = [join(ROOT, 'test/support/clean-up.sh'), folder, ...others]
  execa('sh', args, { detached: true, stdio: ['pipe', 'ignore', 'ignore'] }).unref()
  process.env['TMPDIR'] = folder
}
