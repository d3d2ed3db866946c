import { clearScreenDown, createInterface, cursorTo, moveCursor } from 'node:readline'
import { visibleText } from '@baton/runtime'
import type { Shell, ShellOptions } from './cli-io.ts'
import type { ShellHistory } from './line-memory.ts'

/**
 * Reads lines from a terminal, with history and completion. Lines that are typed or pasted while a
 * command runs are queued. Reading stops while lines are queued, so the queue cannot grow without
 * limit.
 */
export function terminalShell(
  input: NodeJS.ReadableStream,
  output: NodeJS.WritableStream,
  { complete, onInterrupt, isSecret }: Omit<ShellOptions, 'name'>,
  memory: ShellHistory,
): Shell {
  const reader = createInterface({
    input,
    output,
    terminal: true,
    removeHistoryDuplicates: true,
    history: [...memory.lines],
    completer: (line: string, done: (error: null, found: [string[], string]) => void) => {
      // Do not offer completions that contain control characters. Node's readline prints
      // completions without escaping, so such a name could manipulate the terminal.
      const isHarmless = (text: string): boolean => visibleText(text) === text
      void complete(line).then(([found, end]) => done(null, [found.filter(isHarmless), end]))
    },
  })
  const early: string[] = []
  let closed = false
  let take: ((line: string | undefined) => void) | undefined
  let question = (): string => ''
  const give = (line: string | undefined): void => {
    const taker = take
    take = undefined
    taker?.(line)
  }
  reader.on('line', line => {
    if (line.trim() !== '' && !isSecret(line)) memory.add(line)
    if (take !== undefined) return give(line)
    early.push(line)
    reader.pause()
  })
  reader.on('SIGINT', () => {
    early.length = 0
    // Before printing `^C`, move the cursor to the end of the typed text by simulating Ctrl-E.
    // Otherwise `^C` would be printed in the middle of the text, which may span several rows.
    if (take !== undefined) reader.write(null, { ctrl: true, name: 'e' })
    output.write('^C\n')
    if (take === undefined) return onInterrupt()
    Object.assign(reader, { line: '', cursor: 0, prevRows: 0 })
    reader.prompt()
  })
  reader.once('close', () => {
    closed = true
    if (take !== undefined) output.write('\n') // Ctrl-D leaves the cursor after the prompt.
    give(undefined)
  })
  return {
    ask: wanted => {
      question = wanted
      const line = early.shift()
      if (line !== undefined) {
        output.write(`${question()}${line}\n`)
        return Promise.resolve(line)
      }
      return new Promise(resolve => {
        if (closed) return resolve(undefined)
        take = resolve
        reader.setPrompt(question())
        reader.prompt()
      })
    },
    aside: print => {
      if (take === undefined) return print()
      moveCursor(output, 0, -reader.getCursorPos().rows)
      cursorTo(output, 0)
      clearScreenDown(output)
      print()
      // Make readline redraw the prompt at the current row.
      Object.assign(reader, { prevRows: 0 })
      reader.setPrompt(question())
      reader.prompt(true)
    },
    close: () => reader.close(),
  }
}
