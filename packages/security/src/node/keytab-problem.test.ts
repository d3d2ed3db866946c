import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { keytabProblem } from './keytab-problem.ts'

const directory = mkdtempSync(join(tmpdir(), 'baton-keytab-'))
afterAll(() => rmSync(directory, { recursive: true }))

test('keytabProblem explains why a keytab is unusable, and lists the principals that it contains', async () => {
  const file = (name: string, bytes: Buffer): string => {
    writeFileSync(join(directory, name), bytes)
    return join(directory, name)
  }
  const hole = Buffer.from([0xff, 0xff, 0xff, 0xfd, 1, 2, 3])
  const keytab = file('nn', Buffer.concat([Buffer.from([5, 2]), hole, entry('nn', 'host2')]))
  const of = (name: string, host: string): Promise<string | undefined> =>
    keytabProblem(name, `nn/${host}@EXAMPLE.COM`)
  expect(await of(keytab, 'host2')).toBeUndefined()
  expect(await of(`FILE:${keytab}`, 'host1')).toBe(
    'the keytab has keys only for nn/host2@EXAMPLE.COM',
  )
  expect(await of(join(directory, 'none'), 'host1')).toBe('there is no such file')
  expect(await of(file('text', Buffer.from('nn/host1')), 'host1')).toBe('the file is not a keytab')
})

function entry(...parts: readonly string[]): Buffer {
  const text = (value: string): Buffer => Buffer.concat([short(value.length), Buffer.from(value)])
  const short = (value: number): Buffer => Buffer.from([value >> 8, value & 0xff])
  const name = Buffer.concat([short(parts.length), ...['EXAMPLE.COM', ...parts].map(text)])
  return Buffer.concat([Buffer.from([0, 0]), short(name.length + 4), name, Buffer.alloc(4)])
}
