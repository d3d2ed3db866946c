/**
 * Certificate chains and trust stores, with the answers of Java 17. The answers are the same for
 * Hadoop's web ports, ZooKeeper's quorum and its client port: `java-trust.full.test.ts` asks them.
 */
import { generateKeyPairSync, sign } from 'node:crypto'
import forge from 'node-forge'

const { asn1, pki, md } = forge
const DAY_MS = 86_400_000
/** The first and the last day, counted from today. */
const DATES = { valid: [-10, 10], expired: [-20, -10], 'not yet valid': [10, 20] }
const SERVER_ONLY = { name: 'extKeyUsage', serverAuth: true }
const CLIENT_ONLY = { name: 'extKeyUsage', clientAuth: true }
const SIGNS_CERTIFICATES = { name: 'keyUsage', keyCertSign: true }
const UNKNOWN_CRITICAL = { id: '1.3.6.1.4.1.55555.1', critical: true, value: '\x05\x00' }
const NAMES = {
  name: 'subjectAltName',
  altNames: [
    { type: 2, value: 'localhost' },
    { type: 7, ip: '127.0.0.1' },
  ],
}

const keys = new Map()
let serialNumber = 1_000

function keyOf(name) {
  if (!keys.has(name)) {
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
    keys.set(name, privateKey.export({ type: 'pkcs8', format: 'pem' }))
  }
  return keys.get(name)
}

/**
 * Makes a certificate without key identifiers. It is self-signed unless `by` is its issuer, and has
 * version 1 unless it has `extensions`.
 */
function issue(name, { key = name, by, dates = 'valid', extensions, digest = 'sha256' }) {
  const own = pki.privateKeyFromPem(keyOf(key))
  const certificate = pki.createCertificate()
  const [notBefore, notAfter] = DATES[dates].map(days => new Date(Date.now() + days * DAY_MS))
  certificate.publicKey = pki.setRsaPublicKey(own.n, own.e)
  certificate.serialNumber = String(serialNumber++)
  certificate.validity = { notBefore, notAfter }
  certificate.setSubject([{ shortName: 'CN', value: name }])
  certificate.setIssuer([{ shortName: 'CN', value: by?.name ?? name }])
  if (extensions === undefined) certificate.version = 0
  else certificate.setExtensions(extensions.map(one => ({ ...one })))
  // The library's own RSA would take seconds for the whole table.
  const signature = () => {
    const signed = Buffer.from(asn1.toDer(certificate.tbsCertificate).getBytes(), 'latin1')
    return sign(digest, signed, by?.key ?? keyOf(key)).toString('latin1')
  }
  certificate.sign({ sign: signature }, md[digest].create())
  return { name, key: keyOf(key), pem: pki.certificateToPem(certificate) }
}

const authority = (name, options = {}) =>
  issue(name, { extensions: [{ name: 'basicConstraints', cA: true }, NAMES], ...options })
const peer = ({ more = [], ...options } = {}) =>
  issue('peer', { extensions: [NAMES, ...more], ...options })

/** `accepted` lists the sides of a connection as which the peer is accepted. */
function row(title, accepted, chain, trusted) {
  const identity = { key: chain[0].key, certificates: chain.map(({ pem }) => pem).join('') }
  return { title, accepted, identity, trusted: trusted.map(({ pem }) => pem) }
}

const BOTH = ['client', 'server']
const NEVER = []
const root = authority('root')
const middle = authority('middle', { by: root })
const namesake = authority('root', { key: 'namesake' })
const foreign = authority('root', { key: 'foreign' })
const oldRoot = authority('root', { dates: 'expired' })
const oldMiddle = authority('middle', { by: root, dates: 'expired' })
const ofRoot = peer({ by: root })
const ofMiddle = peer({ by: middle })
const ofNamesake = peer({ by: namesake })

function rowsWithDates(dates) {
  const selfSigned = peer({ dates })
  const signed = peer({ dates, by: root })
  const top = authority('root', { dates })
  const between = authority('middle', { dates, by: root })
  const ifValid = dates === 'valid' ? BOTH : NEVER
  return [
    row(`a trusted self-signed certificate, ${dates}`, BOTH, [selfSigned], [selfSigned]),
    row(`a trusted certificate of an unknown issuer, ${dates}`, BOTH, [signed, root], [signed]),
    row(`a trusted root, ${dates}`, BOTH, [ofRoot], [top]),
    row(`a trusted root in the chain, ${dates}`, BOTH, [ofMiddle, middle, top], [top]),
    row(`a trusted intermediate, ${dates}`, BOTH, [ofMiddle], [between]),
    row(`a trusted intermediate and root, ${dates}`, BOTH, [ofMiddle, between], [root, between]),
    row(`an intermediate below a trusted root, ${dates}`, ifValid, [ofMiddle, between], [root]),
    row(`a certificate of a trusted root, ${dates}`, ifValid, [signed], [root]),
    row(`a certificate of an expired root, ${dates}`, ifValid, [signed], [oldRoot]),
    row(`a certificate of the second namesake, ${dates}`, ifValid, [signed], [namesake, root]),
    row(`a root's renewed own certificate, ${dates}`, ifValid, [top], [root]),
  ]
}

const twin = peer({ key: 'foreign' })
const pinned = peer({ dates: 'expired' })
const pinnedServer = peer({ more: [SERVER_ONLY] })
const noAuthority = peer({ key: 'middle', by: root })
const BOTH_ROOTS = [namesake, root]

export const TRUST_TABLE = [
  ...Object.keys(DATES).flatMap(rowsWithDates),
  row('the first of two authorities of one name', BOTH, [ofNamesake], BOTH_ROOTS),
  row('the second of two namesakes, in the chain', BOTH, [ofRoot, root], BOTH_ROOTS),
  row('an intermediate of the second namesake', BOTH, [ofMiddle, middle], BOTH_ROOTS),
  row('the expired one of two namesakes', BOTH, [ofRoot], [namesake, oldRoot]),
  row('the second of two trusted self-signed namesakes', BOTH, [pinned], [twin, pinned]),
  row("a trusted server's certificate", BOTH, [pinnedServer], [pinnedServer]),
  row('only for servers', ['server'], [peer({ by: root, more: [SERVER_ONLY] })], BOTH_ROOTS),
  row('only for clients', ['client'], [peer({ by: root, more: [CLIENT_ONLY] })], BOTH_ROOTS),
  row('an unknown authority', NEVER, [ofMiddle, middle], [pinned]),
  row('a foreign authority of the same name', NEVER, [peer({ by: foreign }), foreign], BOTH_ROOTS),
  row('a foreign certificate before a valid chain', NEVER, [twin, ofRoot, root], [oldRoot]),
  row('a foreign certificate before a trusted one', NEVER, [twin, pinned], [pinned]),
  row('a forged certificate before the root', NEVER, [peer({ by: foreign }), oldRoot], [oldRoot]),
  row('a forged intermediate', NEVER, [ofMiddle, authority('middle', { by: foreign })], [oldRoot]),
  row('an expired intermediate of an expired root', NEVER, [ofMiddle, oldMiddle], [oldRoot]),
  row('a renewal of a trusted certificate that is no authority', NEVER, [peer()], [pinned]),
  row(
    'an issuer that is no authority',
    NEVER,
    [issue('below', { key: 'peer', by: noAuthority, extensions: [NAMES] }), noAuthority],
    BOTH_ROOTS,
  ),
  row(
    'a trusted issuer that is no authority',
    NEVER,
    [issue('below', { key: 'foreign', by: pinned, extensions: [NAMES] })],
    [pinned],
  ),
  row(
    'an unknown critical extension',
    NEVER,
    [peer({ by: root, more: [UNKNOWN_CRITICAL] })],
    BOTH_ROOTS,
  ),
  row('an expired root of version 1', BOTH, [ofRoot], [issue('root', { dates: 'expired' })]),
  row(
    'an expired root without basic constraints',
    NEVER,
    [ofRoot],
    [issue('root', { dates: 'expired', extensions: [SIGNS_CERTIFICATES] })],
  ),
  row('a signature with MD5', NEVER, [peer({ by: root, digest: 'md5' })], BOTH_ROOTS),
]

/** Servers that OpenSSL accepts, and so does Baton. */
export const REFUSED_ONLY_BY_JAVA = [
  row(
    'a root without basic constraints',
    NEVER,
    [ofRoot],
    [issue('root', { extensions: [SIGNS_CERTIFICATES] })],
  ),
  row(
    'a key only for encipherment',
    NEVER,
    [peer({ by: root, more: [{ name: 'keyUsage', keyEncipherment: true }] })],
    [root],
  ),
]

const local = issue('local', { extensions: [NAMES] })
/** The identity of the side that judges. */
export const JUDGE = { key: local.key, certificates: local.pem }
