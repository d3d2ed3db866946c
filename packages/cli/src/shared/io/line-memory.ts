import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'

/** The command history of a shell, which is kept between runs. */
export interface ShellHistory {
  /** The stored lines, newest first. */
  readonly lines: readonly string[]
  add(line: string): void
}

const LINES_MAX = 1000

/** Opens a history file. A new file is readable only by its owner. */
export function openShellHistory(file: string): ShellHistory {
  const found = readLines(file)
  const lines = found.slice(-LINES_MAX)
  if (found.length > 2 * LINES_MAX) attempt(() => writeFileSync(file, `${lines.join('\n')}\n`))
  return {
    lines: lines.toReversed(),
    add: line => attempt(() => appendFileSync(file, `${line}\n`, { mode: 0o600 })),
  }
}

function readLines(file: string): readonly string[] {
  try {
    return readFileSync(file, 'utf8')
      .split('\n')
      .filter(line => line !== '')
  } catch {
    return [] // The file does not exist yet, or the user has no home directory.
  }
}

function attempt(write: () => void): void {
  try {
    write()
  } catch {
    // Ignore the error: if the history file cannot be written, the shell works without saving it.
  }
}
