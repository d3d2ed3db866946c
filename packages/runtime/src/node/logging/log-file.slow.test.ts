import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { execa } from 'execa'
import { afterAll, expect, test } from 'vitest'

const directory = mkdtempSync(join(tmpdir(), 'baton-log-'))
afterAll(() => rmSync(directory, { recursive: true }))
const SOURCE = fileURLToPath(new URL('./log-file.ts', import.meta.url))

/** Runs a script that uses `LogFile` in a child process. */
function run(program: string) {
  const text = `import { LogFile } from ${JSON.stringify(SOURCE)}\n${program}`
  const args = ['--import', 'tsx', '--input-type=module', '-e', text]
  return execa(process.execPath, args, { reject: false })
}

const alive = `setTimeout(() => process.stdout.write('goes on'), 50)`

test('the log file receives all lines whole and in order before the process exits', async () => {
  const path = join(directory, 'made', 'log')
  const program = `const log = new LogFile(${JSON.stringify(path)}, 1 << 20)
    for (let at = 0; at < 20_000; at++) log.write(at + '\\n')
    setImmediate(() => process.exit(3))`
  expect(await run(program)).toMatchObject({ exitCode: 3, stdout: '' })
  const lines = readFileSync(path, 'utf8').split('\n')
  expect(lines).toEqual([...Array.from({ length: 20_000 }, (_, at) => String(at)), ''])
})

test('the last lines wait for a write that is still pending when the process exits', async () => {
  const path = join(directory, 'pending')
  // The hashes occupy Node's four background threads, for far less than the flush's limit of 1 s.
  const program = `import { pbkdf2 } from 'node:crypto'
    const log = new LogFile(${JSON.stringify(path)}, 1000)
    for (let at = 0; at < 4; at++) pbkdf2('', '', 20_000, 32, 'sha256', () => {})
    log.write('first\\n')
    log.write('last\\n')
    process.exit(3)`
  await run(program)
  expect(readFileSync(path, 'utf8')).toBe('first\nlast\n')
})

test('logging to a full disk neither crashes the process nor blocks its exit', async () => {
  const program = `const log = new LogFile('/dev/full', 1000)
    for (let at = 0; at < 500; at++) log.write('a line\\n')
    process.exitCode = log.droppedCount > 300 ? 4 : 5
    ${alive}`
  expect(await run(program)).toMatchObject({ exitCode: 4, stdout: 'goes on' })
})

test('logging to a closed pipe neither crashes the process nor blocks its exit', async () => {
  const told = join(directory, 'told')
  const program = `import { writeFileSync } from 'node:fs'
    const log = new LogFile(1, 1000)
    const timer = setInterval(() => log.write('x'.repeat(100)), 5)
    setTimeout(() => clearInterval(timer), 300)
    process.on('exit', () => writeFileSync(${JSON.stringify(told)}, String(log.droppedCount)))`
  const child = run(program)
  child.stdout.destroy()
  expect((await child).exitCode).toBe(0)
  expect(readFileSync(told, 'utf8')).toBe('0')
})
