import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

export const ROOT = fileURLToPath(new URL('../..', import.meta.url))

/** The command that runs the bundled `baton` program. */
export const BATON = [process.execPath, join(ROOT, 'packages/cli/dist/program/bin.js')] as const

/** Returns a command in which another build of Baton, if there is one, replaces this checkout's. */
export function withBuild(command: readonly string[], build: string | undefined): string[] {
  if (build === undefined) return [...command]
  const program = join(build, 'packages/cli/dist/program/bin.js')
  return command.map(word => (word === BATON[1] ? program : word))
}

/** Creates a temporary directory. If BATON_KEEP_FILES is set, `remove` keeps it for inspection. */
export function temporaryDirectory(name: string): { path: string; remove: () => unknown } {
  const path = mkdtempSync(join(tmpdir(), `baton-${name}-`))
  return {
    path,
    remove: () => process.env['BATON_KEEP_FILES'] || rmSync(path, { recursive: true, force: true }),
  }
}
