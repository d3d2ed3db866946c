import { expect, test } from 'vitest'
import { certificateIds } from './authentication.ts'

/**
 * A certificate with a version, serial number, algorithm, issuer, validity and an empty subject.
 */
const WITHOUT_SUBJECT = Buffer.from(
  '301230 10a003020102 020101 3000300030003000'.replaceAll(' ', ''),
  'hex',
)

test('an empty superUser setting does not match a certificate with an empty subject', () => {
  expect(certificateIds(WITHOUT_SUBJECT, '')).toEqual([{ scheme: 'x509', id: '' }])
})
