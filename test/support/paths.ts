import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

export const ROOT = fileURLToPath(new URL('../..', import.meta.url))

/** The command that runs the bundled `baton` program. */
export const BATON = [process.execPath, join(ROOT, 'packages/cli/dist/program/bin.js')] as const

/** Creates a temporary directory. If BATON_KEEP_FILES is set, `remove` keeps it for inspection. */
export function temporaryDirectory(name: string): { path: string; remove: () => unknown } {
  const path = mkdtempSync(join(tmpdir(), `baton-${name}-`))
  return {
    path,
    remove: () => process.env['BATON_KEEP_FILES'] || rmSync(path, { recursive: true, force: true }),
  }
}
