import { expect, test } from 'vitest'
import { decodeText, textOfFile } from './text-file.ts'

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

test.each([
  ['ISO-8859-1', '\x80\xf0', '\x80ð'],
  ['latin1', '\x96', '\x96'],
  ['ISO-8859-9', '\x80\xf0', '\x80ğ'],
  ['windows-1252', '\x80', '€'],
  ['UTF-8', '<meta charset=iso-8859-1>\xc3\xa9', '<meta charset=iso-8859-1>é'],
  [undefined, '<meta charset="koi8-r">\xc3\xa9', '<meta charset="koi8-r">é'],
])('XML that declares the encoding %s is decoded as by Java', (encoding, content, expected) => {
  const head = encoding === undefined ? '<a>' : `<?xml version="1.0" encoding="${encoding}"?><a>`
  expect(decodeText(Buffer.from(head + content, 'latin1'), 'declared')).toBe(head + expected)
})
