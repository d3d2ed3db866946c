/** Wraps what a command prints on a terminal, so that no command has to do that by itself. */
import { unquoted } from '@baton/runtime'
import type { CliIo } from './cli-io.ts'
import { shownWidth, wrap } from './text-page.ts'

/** The indentation of a line, with the mark of a list item, a remedy or a quote, or a drill's time. */
const MARGIN = /^ *(?:(?:-|->|\||\d+\.|\d+\.\d\d s ) )?/

/** If `printsData` is true, only the messages on standard error are wrapped. */
export function wrappingIo(io: CliIo, { printsData = false } = {}): CliIo {
  return {
    ...io,
    stdout: (text, how) =>
      io.stdout(printsData || how === 'raw' ? text : wrapLines(text, io.columns()), how),
    stderr: text => io.stderr(wrapLines(text, io.columns('stderr'))),
    progress: text => io.progress(wrapLines(text, io.columns('stderr'))),
  }
}

/** Wraps each line that is too long. It continues below its own text. */
export function wrapLines(text: string, columns: number | undefined): string {
  if (columns === undefined || columns === Infinity) return text
  return unquoted(text)
    .split('\n')
    .flatMap(line => wrapLine(line, columns))
    .join('\n')
}

function wrapLine(line: string, columns: number): readonly string[] {
  if (shownWidth(line) <= columns) return [line]
  const margin = MARGIN.exec(line)?.[0] ?? ''
  return wrap(line, { columns, hasColours: false }, margin.replaceAll(/[^|]/g, ' '))
}
