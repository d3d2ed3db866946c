import { generateKeyPairSync } from 'node:crypto'
import { expect, test } from 'vitest'
import { findHadoopKeyFault } from './hadoop-ssh-keys.ts'

const ec = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey
const rsa = generateKeyPairSync('rsa', { modulusLength: 1_024 }).privateKey
const pem = (key, type, more = {}) => key.export({ format: 'pem', type, ...more })
const block = label => `-----BEGIN ${label}-----\nAAAA\n-----END ${label}-----\n`
const LOCKED = { cipher: 'aes-128-cbc', passphrase: 'secret' }
const GOOD = pem(ec, 'sec1')

// The expected results are those of JSch 0.1.55 against OpenSSH 9.2.
test.each([
  ['ECDSA in PEM', [GOOD], undefined],
  ['ECDSA after a comment, with CRLF', [`\uFEFFkey\n${GOOD}`.replaceAll('\n', '\r\n')], undefined],
  ['RSA beside ECDSA', [pem(rsa, 'pkcs1'), GOOD], undefined],
  ['RSA in PEM', [pem(rsa, 'pkcs1')], 'needsSha1'],
  ['RSA in PKCS#8', [pem(rsa, 'pkcs8')], 'needsSha1'],
  ["OpenSSH's format", [block('OPENSSH PRIVATE KEY')], 'unusable'],
  ['a good key beside a bad one', [GOOD, block('OPENSSH PRIVATE KEY')], 'unusable'],
  ['a good key beside a missing one', [GOOD, undefined], 'unusable'],
  ['ECDSA in PKCS#8', [pem(ec, 'pkcs8')], 'unusable'],
  ['ECDSA after its parameters', [block('EC PARAMETERS') + GOOD], 'unusable'],
  ['a passphrase in PEM', [pem(ec, 'sec1', LOCKED)], 'unusable'],
  ['a passphrase in PKCS#8', [pem(rsa, 'pkcs8', LOCKED)], 'unusable'],
  ['a truncated key', [GOOD.slice(0, 120)], 'unusable'],
  ['a public key', ['ecdsa-sha2-nistp256 AAAA'], 'unusable'],
])("Hadoop's sshfence and %s", (_, texts, kind) => {
  const files = texts.map((text, at) => ({ path: `/key${at}`, text }))
  expect(findHadoopKeyFault(files)?.kind).toBe(kind)
})
