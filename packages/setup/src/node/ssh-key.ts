import { generateKeyPairSync } from 'node:crypto'
import type { SshKey } from '../init/plan/machine.ts'

const TYPE = 'ecdsa-sha2-nistp256'
/** The length of an uncompressed point of P-256, with which its SPKI encoding ends. */
const POINT_BYTES = 65

/** Creates a key for `sshfence`. The public key is encoded as in RFC 5656, section 3.1. */
export function createSshKey(): SshKey {
  const { privateKey, publicKey } = generateKeyPairSync('ec', {
    namedCurve: 'P-256',
    privateKeyEncoding: { type: 'sec1', format: 'pem' },
    publicKeyEncoding: { type: 'spki', format: 'der' },
  })
  const fields = [Buffer.from(TYPE), Buffer.from('nistp256'), publicKey.subarray(-POINT_BYTES)]
  const blob = Buffer.concat(fields.flatMap(field => [Buffer.of(0, 0, 0, field.length), field]))
  return { privateKey, authorizedKey: `restrict ${TYPE} ${blob.toString('base64')} baton-init\n` }
}
