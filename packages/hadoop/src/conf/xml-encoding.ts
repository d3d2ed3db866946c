import { isUtf8 } from 'node:buffer'
import { decodeText, EncodingError } from '@baton/security'
import { XmlError } from './xml-document.ts'

/** Decodes an XML file by its byte-order mark or its declaration. Throws `XmlError`. */
export function decodeXml(bytes: Uint8Array): string {
  try {
    return decodeText(bytes, 'declared')
  } catch (error) {
    if (!(error instanceof EncodingError)) throw error
    // A declaration is often wrong because it was copied, and Java accepts such a file too.
    if (isUtf8(bytes)) return decodeText(bytes, 'utf-8')
    const remedy = 'or declare its encoding by the standard name in the first line'
    throw new XmlError(`${error.message}, ${remedy}`, error.line)
  }
}
