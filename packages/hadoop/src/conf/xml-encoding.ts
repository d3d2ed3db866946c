/**
 * Detects the encoding of an XML file (XML 1.0, appendix F). It uses the byte-order mark, then the
 * zero bytes of the first character, then the XML declaration, and defaults to UTF-8.
 */
import { XmlError } from './xml-document.ts'

const MARKS: readonly (readonly [mark: readonly number[], encoding: string])[] = [
  [[0xef, 0xbb, 0xbf], 'utf-8'],
  [[0xff, 0xfe], 'utf-16le'],
  [[0xfe, 0xff], 'utf-16be'],
  [[0x3c, 0x00], 'utf-16le'],
  [[0x00, 0x3c], 'utf-16be'],
]
const DECLARATION_BYTES_MAX = 200
const DECLARED = /^\s*<\?xml\s[^>]*?\sencoding\s*=\s*["']([^"']+)["']/

/**
 * Decodes the bytes of an XML file into text. If the bytes are invalid in the encoding that the XML
 * declaration names, the function tries UTF-8. A declaration is often wrong because it was copied
 * from another file, and Java accepts such files too. Throws `XmlError` if both attempts fail.
 */
export function decodeXml(bytes: Uint8Array): string {
  const marked = MARKS.find(([mark]) => mark.every((byte, at) => bytes[at] === byte))?.[1]
  const encoding = marked ?? declaredEncoding(bytes)
  const text = decode(bytes, encoding) ?? decode(bytes, 'utf-8')
  if (text !== undefined) return text
  const lossy = createDecoder(encoding, false)?.decode(bytes)
  if (lossy === undefined) {
    throw new XmlError(`the encoding "${encoding}" is not supported: save the file as UTF-8`, 1)
  }
  const line = lossy.slice(0, lossy.indexOf('\ufffd')).split('\n').length
  const remedy = 'save it as UTF-8, or declare its encoding in the first line'
  throw new XmlError(`the file is not valid ${encoding}: ${remedy}`, line)
}

/** Decodes `bytes`. Returns undefined if the encoding is unknown or the bytes are invalid in it. */
function decode(bytes: Uint8Array, encoding: string): string | undefined {
  try {
    const text = createDecoder(encoding, true)?.decode(bytes)
    return /^(windows-|cp)1252$/.test(encoding) ? text && fromLatin1(text) : text
  } catch (error) {
    if (error instanceof TypeError) return undefined
    throw error
  }
}

/**
 * The characters that the bytes 0x80 to 0x9f stand for in windows-1252. Baton needs its own table
 * because Node 20 wrongly decodes windows-1252 as ISO-8859-1, which differs in this range.
 */
const WINDOWS_1252 = '€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8dŽ\x8f\x90‘’“”•–—˜™š›œ\x9džŸ'

function fromLatin1(text: string): string {
  return text.replace(/[\x80-\x9f]/g, found => WINDOWS_1252.charAt(found.charCodeAt(0) - 0x80))
}

/**
 * Returns the encoding in the XML declaration. A declaration that says UTF-16 but is itself written
 * with one byte per character is wrong, usually because an editor converted the file. Such a file
 * is read as UTF-8.
 */
function declaredEncoding(bytes: Uint8Array): string {
  const start = new TextDecoder('latin1').decode(bytes.subarray(0, DECLARATION_BYTES_MAX))
  const declared = DECLARED.exec(start)?.[1]?.toLowerCase() ?? 'utf-8'
  return declared.startsWith('utf-16') ? 'utf-8' : declared
}

function createDecoder(
  encoding: string,
  fatal: boolean,
): InstanceType<typeof TextDecoder> | undefined {
  try {
    return new TextDecoder(encoding, { fatal })
  } catch (error) {
    if (error instanceof RangeError) return undefined
    throw error
  }
}
