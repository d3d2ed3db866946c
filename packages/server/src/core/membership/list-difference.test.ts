import { expect, test } from 'vitest'
import { configDifference, isSameAddress } from './list-difference.ts'

const OURS = [
  'server.1=a:2888:3888:participant',
  'server.2=b:2888:3888:participant;0.0.0.0:2181',
  'server.3=c:2888:3888:observer;0.0.0.0:2181',
  'version=0',
].join('\n')

const rows: readonly (readonly [string, string, string | undefined])[] = [
  ['the same text', OURS, undefined],
  ['the lines in another order', OURS.split('\n').reverse().join('\n'), undefined],
  [
    'another host name that may mean the same machine',
    OURS.replace('a:2888', '10.0.0.1:2888'),
    'has server.1=10.0.0.1:2888:3888, here it is a:2888:3888: ' +
      'this is correct only if both hosts are the same machine',
  ],
  ['the wildcard address for a server', OURS.replace('a:2888', '0.0.0.0:2888'), undefined],
  ['a host name in capitals', OURS.replace('a:2888', 'A:2888'), undefined],
  ['other addresses for clients', OURS.replaceAll('0.0.0.0:2181', 'x:2182'), undefined],
  [
    'another election port',
    OURS.replace('b:2888:3888', 'b:2888:3889'),
    'has server.2=b:2888:3889, here it is b:2888:3888: one of the two is wrong',
  ],
  [
    'another quorum port and another host',
    OURS.replace('b:2888', 'b:2889').replace('c:2888', 'd:2888'),
    'has server.2=b:2889:3888, here it is b:2888:3888; ' +
      'server.3=d:2888:3888, here it is c:2888:3888: one of the two is wrong',
  ],
  [
    'several addresses for a server, one of which matches,',
    OURS.replace('a:2888:3888', 'x:2888:3888|a:2888:3888'),
    undefined,
  ],
  [
    'several addresses for a server, none of which matches,',
    OURS.replace('a:2888:3888', 'x:1:2|y:1:2'),
    'has server.1=x:1:2|y:1:2, here it is a:2888:3888: one of the two is wrong',
  ],
  ['lines that omit ":participant"', OURS.replaceAll(':participant', ''), undefined],
  ['another version', OURS.replace('version=0', 'version=100000000'), undefined],
  [
    'an additional server',
    `${OURS}\nserver.4=d:1:2:participant`,
    'lists voters 1, 2, 4 and observers 3; here the list is voters 1, 2 and observers 3',
  ],
  [
    'an observer listed as a voter',
    OURS.replace('observer', 'participant'),
    'lists voters 1, 2, 3; here the list is voters 1, 2 and observers 3',
  ],
  ['other weights', `${OURS}\nweight.1=2`, 'has other groups or weights: weight.1=2'],
  ['no lines', '', 'lists voters none; here the list is voters 1, 2 and observers 3'],
]

for (const [name, theirs, difference] of rows) {
  test(`a peer's quorum configuration with ${name} ${difference === undefined ? 'agrees with the local one' : 'differs from the local one'}`, () => {
    expect(configDifference(OURS, theirs)).toBe(difference)
  })
}

test('only the first three lines in which two memberships differ are reported', () => {
  const lines = (port: number): string =>
    [1, 2, 3, 4, 5].map(sid => `server.${sid}=h${sid}:2888:${port}:participant`).join('\n')
  expect(configDifference(lines(1), lines(2))).toBe(
    'has server.1=h1:2888:2, here it is h1:2888:1; server.2=h2:2888:2, here it is h2:2888:1; ' +
      'server.3=h3:2888:2, here it is h3:2888:1; and 2 more: one of the two is wrong',
  )
})

test('two addresses match if their ports are equal and their hosts are equal or one is a wildcard', () => {
  const at = (host: string, port = 1): { host: string; port: number } => ({ host, port })
  expect(isSameAddress(at('a'), at('a'))).toBe(true)
  expect(isSameAddress(at('a'), at('0.0.0.0'))).toBe(true)
  expect(isSameAddress(at('::'), at('a'))).toBe(true)
  expect(isSameAddress(at('a'), at('b'))).toBe(false)
  expect(isSameAddress(at('a'), at('a', 2))).toBe(false)
})
