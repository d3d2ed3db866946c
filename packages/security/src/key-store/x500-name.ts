/**
 * Formats a certificate's subject like Java's `X500Principal.getName()` (RFC 2253). ZooKeeper's
 * `x509` authentication scheme uses this text as the client's ID. The components of the name, such
 * as `CN=host`, appear in the reverse of their order in the certificate.
 */
import { derAt, derValues, objectIdentifier, type DerValue } from './der.ts'

const KEYWORDS: Readonly<Record<string, string>> = {
  '2.5.4.3': 'CN',
  '2.5.4.6': 'C',
  '2.5.4.7': 'L',
  '2.5.4.8': 'ST',
  '2.5.4.9': 'STREET',
  '2.5.4.10': 'O',
  '2.5.4.11': 'OU',
  '0.9.2342.19200300.100.1.1': 'UID',
  '0.9.2342.19200300.100.1.25': 'DC',
}

const UTF8 = 0x0c
const PRINTABLE = 0x13
const TELETEX = 0x14
const IA5 = 0x16
const GENERAL = 0x1b
const BMP = 0x1e
const CONTEXT_0 = 0xa0

/** Returns the distinguished name of the subject of a DER-encoded certificate. */
export function subjectOf(certificate: Uint8Array): string {
  const [, ...fields] = derValues(derAt(Buffer.from(certificate), 0).content)
  // The certificate's fields (TBSCertificate) are: an optional version, serialNumber, signature,
  // issuer, validity and subject. The subject's index depends on whether the version is present.
  const isVersioned = derAt(Buffer.from(certificate), 0, 0).tag === CONTEXT_0
  const subject = fields[isVersioned ? 4 : 3]
  if (subject === undefined) return ''
  const parts = derValues(subject.content).map(set =>
    derValues(set.content).map(attributeText).join('+'),
  )
  return parts.reverse().join(',')
}

function attributeText({ content }: DerValue): string {
  const [type, value] = derValues(content)
  if (type === undefined || value === undefined)
    throw new RangeError('a distinguished name is truncated')
  const oid = objectIdentifier(type)
  const keyword = KEYWORDS[oid]
  const text = keyword === undefined ? undefined : decodeString(value)
  if (text === undefined) return `${keyword ?? oid}=#${value.whole.toString('hex')}`
  return `${keyword}=${escape(text)}`
}

function decodeString({ tag, content }: DerValue): string | undefined {
  if (tag === BMP) return Buffer.from(content).swap16().toString('utf16le')
  if (tag === UTF8) return content.toString('utf8')
  return [PRINTABLE, TELETEX, IA5, GENERAL].includes(tag) ? content.toString('latin1') : undefined
}

function escape(text: string): string {
  return text
    .replaceAll(/[,+"\\<>;=]/g, found => `\\${found}`)
    .replace(/^[ #]/, found => `\\${found}`)
    .replace(/(?<!\\) +$/, found => '\\ '.repeat(found.length))
}

/** True if the ID in an x509 ACL looks like a distinguished name, such as `CN=host,O=org`. */
export function isX500Name(text: string): boolean {
  return /^\s*([A-Za-z][\w-]*|\d+(\.\d+)+)\s*=(\\.|[^\\])*$/.test(text)
}
