import { expect, test } from 'vitest'
import { textOfFile } from './text-file.ts'

test.each([
  ['UTF-8', Buffer.from('zk:é')],
  ['UTF-8 with a byte-order mark', Buffer.from('\ufeffzk:é')],
  ['UTF-16LE with a byte-order mark', Buffer.from('\ufeffzk:é', 'utf16le')],
  ['UTF-16BE with a byte-order mark', Buffer.from('\ufeffzk:é', 'utf16le').swap16()],
])('reads a file in %s', (_, bytes) => {
  expect(textOfFile(bytes)).toBe('zk:é')
})

test.each([
  ['UTF-16 without a byte-order mark', Buffer.from('zk:e', 'utf16le')],
  ['Latin-1', Buffer.from('zk:é', 'latin1')],
])('rejects a file in %s and says how to save it', (_, bytes) => {
  expect(() => textOfFile(bytes)).toThrow('the file is not valid UTF-8: save it as UTF-8')
})
