import { expect, test } from 'vitest'
import { lineReader } from './line-reader.ts'

test('the line reader returns the same lines no matter how its input is split into chunks', async () => {
  const bytes = new TextEncoder().encode('eins\r\nzwöi\n\ndrei')
  async function* pieces(): AsyncGenerator<Uint8Array> {
    for (const byte of bytes) yield Uint8Array.of(byte)
  }
  const read = lineReader(pieces)
  const lines: (string | undefined)[] = []
  for (let count = 0; count < 6; count += 1) lines.push(await read())
  expect(lines).toEqual(['eins', 'zwöi', '', 'drei', undefined, undefined])
})

test('the line reader refuses a line above its limit, and does not wait for the end of that line', async () => {
  async function* endless(): AsyncGenerator<string> {
    for (;;) yield 'x'.repeat(100_000)
  }
  await expect(lineReader(endless)()).rejects.toThrow('longer than the limit of 1048576 characters')
})
