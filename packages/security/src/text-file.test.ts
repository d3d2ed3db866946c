import { expect, test } from 'vitest'
import { textOfFile } from './text-file.ts'

test.each([
  ['UTF-8', Buffer.from('zk:é')],
  ['UTF-8 with a byte-order mark', Buffer.from('\ufeffzk:é')],
  ['UTF-16LE with a byte-order mark', Buffer.from('\ufeffzk:é', 'utf16le')],
  ['UTF-16BE with a byte-order mark', Buffer.from('\ufeffzk:é', 'utf16le').swap16()],
])('textOfFile decodes a file in %s', (_, bytes) => {
  expect(textOfFile(bytes)).toBe('zk:é')
})

test.each([
  ['UTF-16 without a byte-order mark', Buffer.from('zk:e', 'utf16le')],
  ['Latin-1', Buffer.from('zk:é', 'latin1')],
])('textOfFile rejects a file in %s, and the error says which encoding to use', (_, bytes) => {
  expect(() => textOfFile(bytes)).toThrow('the file is not valid UTF-8: save it as UTF-8')
})
