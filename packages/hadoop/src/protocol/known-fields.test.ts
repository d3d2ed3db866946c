import { expect, test } from 'vitest'
import { fromHex, toHex } from '../../test/ipc/fake-link.ts'
import { GetJournalStateRequestSchema } from './gen/qjournal_pb.ts'
import { knownFields } from './known-fields.ts'

const known = (hex: string) => toHex(knownFields(GetJournalStateRequestSchema, fromHex(hex)))
const JOURNAL_ID = '0a030a016a'
const NAMESERVICE = '12016e'

test.each([
  ['a number', '78ff01'],
  ['a number of 32 bits', '7d01020304'],
  ['a number of 64 bits', '790102030405060708'],
  ['bytes', '7a020a0a'],
  ['nested groups', '7b73080174' + '7c'],
])('an unknown field with %s is dropped at every place', (_, unknown) => {
  const inner = `${unknown}0a016a${unknown}`
  const journalId = `0a${toHex(Uint8Array.of(inner.length / 2))}${inner}`
  expect(known(unknown + journalId + unknown + NAMESERVICE + unknown)).toBe(
    JOURNAL_ID + NAMESERVICE,
  )
})

test.each([
  ['truncated bytes', '7a0500', /middle of a field/],
  ['a group without its end', '7b0801', /EOF/],
  ['the end of another group', '7b74', /has not begun/],
  ['endless nesting', '7b'.repeat(200), /too deeply/],
  ['endless repetitions of a field', NAMESERVICE.repeat(200), /too often/],
])('a message with %s is refused', (_, fields, why) => {
  expect(() => known(JOURNAL_ID + fields)).toThrow(why)
})
