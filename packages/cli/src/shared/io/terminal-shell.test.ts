import { PassThrough } from 'node:stream'
import { expect, test } from 'vitest'
import { terminalShell } from './terminal-shell.ts'

function makeShell() {
  const input = new PassThrough()
  const output = new PassThrough()
  let text = ''
  output.on('data', (chunk: Buffer) => (text += chunk.toString()))
  let interrupts = 0
  const kept: string[] = []
  const options = {
    complete: async (line: string) =>
      [['ls', 'get', 'x\u202ey'].filter(arg => arg.startsWith(line)), line] as const,
    onInterrupt: () => interrupts++,
    isSecret: (line: string) => line.startsWith('addauth'),
  }
  const memory = { lines: ['get /before'], add: (line: string) => void kept.push(line) }
  const shell = terminalShell(input, output, options, memory)
  return { input, output, shown: () => text, shell, kept, interrupts: () => interrupts }
}

test('lines that are pasted while a command runs are kept, and echoed after their prompt', async () => {
  const { input, shell, shown } = makeShell()
  const first = shell.ask(() => '1> ')
  input.write('ls /\nget /a\n\nquit\n')
  expect(await first).toBe('ls /')
  expect(await shell.ask(() => '2> ')).toBe('get /a')
  expect(await shell.ask(() => '3> ')).toBe('')
  expect(await shell.ask(() => '4> ')).toBe('quit')
  expect(shown()).toContain('2> get /a\n')
  const next = shell.ask(() => '5> ')
  input.write('again\n')
  expect(await next).toBe('again')
  shell.close()
})

test('after its input has ended, the shell returns the lines that are still queued, and then reports the end of the input on every further read', async () => {
  const { input, shell } = makeShell()
  const first = shell.ask(() => '> ')
  input.end('ls /\nget /b\n')
  expect(await first).toBe('ls /')
  expect(await shell.ask(() => '> ')).toBe('get /b')
  expect(await shell.ask(() => '> ')).toBeUndefined()
  expect(await shell.ask(() => '> ')).toBeUndefined()
})

test('the shell loads the history of earlier runs, and saves new lines unless they contain secrets', async () => {
  const { input, shell, kept } = makeShell()
  const first = shell.ask(() => '> ')
  input.write('\u001b[A\r')
  expect(await first).toBe('get /before')
  for (const line of ['addauth digest a:b', ' ', 'ls /']) {
    const asked = shell.ask(() => '> ')
    input.write(`${line}\r`)
    await asked
  }
  expect(kept).toEqual(['get /before', 'ls /'])
  shell.close()
})

test('pressing Tab in the shell completes the name of a command', async () => {
  const { input, shell } = makeShell()
  const line = shell.ask(() => '> ')
  for (const key of ['g', 'e', '\t', ' ', '/', 'c', '\r']) input.write(key)
  expect(await line).toBe('get /c')
  shell.close()
})

test('Ctrl-C discards the current line, or interrupts the running command', async () => {
  const { input, shell, interrupts } = makeShell()
  const line = shell.ask(() => '> ')
  input.write('delete /everything\u0003ls /\r')
  expect(await line).toBe('ls /')
  expect(interrupts()).toBe(0)
  input.write('\u0003')
  await expect.poll(interrupts).toBe(1)
  shell.close()
})

test('asynchronous messages are printed above the line that is being typed', async () => {
  const { input, output, shell, shown } = makeShell()
  const line = shell.ask(() => '> ')
  input.write('ls ')
  await expect.poll(shown).toContain('ls ')
  shell.aside(() => output.write('news\n'))
  input.write('/\r')
  expect(await line).toBe('ls /')
  expect(shown()).toMatch(/> .*ls .*news\n.*> ls /s)
  shell.close()
})

test('tab completion does not offer a name with Unicode characters that would reorder the text on the terminal', async () => {
  const { input, shell, shown } = makeShell()
  const line = shell.ask(() => '> ')
  input.write('x')
  input.write('\t')
  await new Promise(resolve => setImmediate(resolve))
  input.write('\n')
  expect(await line).toBe('x')
  expect(shown()).not.toContain('\u202e')
  shell.close()
})
