import fc from 'fast-check'
import { expect, test } from 'vitest'
import { parseProperties } from '@baton/runtime'
import { readServerLines, type ServerLines } from './server-lines.ts'

function read(...lines: readonly string[]): ServerLines & { readonly problems: readonly string[] } {
  const problems: string[] = []
  const properties = parseProperties(lines.join('\n'))
  const found = readServerLines(properties, (line, text) => problems.push(`line ${line}: ${text}`))
  return { ...found, problems }
}

const at = (host: string, port: number): object => ({ host, port })

const FORMS = [
  ['a:2888:3888', ['a', 2888, 3888], false, undefined],
  ['a:2888:3888:participant', ['a', 2888, 3888], false, undefined],
  ['a:2888:3888:OBSERVER', ['a', 2888, 3888], true, undefined],
  ['a:2888:3888;2181', ['a', 2888, 3888], false, at('0.0.0.0', 2181)],
  ['a:2888:3888:observer;b:2181', ['a', 2888, 3888], true, at('b', 2181)],
  ['a:2888:3888;', ['a', 2888, 3888], false, undefined],
  ['10.0.0.1:1:65535;10.0.0.1:2181', ['10.0.0.1', 1, 65_535], false, at('10.0.0.1', 2181)],
  ['[::1]:2888:3888;[2001:db8::1]:2181', ['::1', 2888, 3888], false, at('2001:db8::1', 2181)],
] as const

test.each(FORMS)(
  'server.1=%s is accepted',
  (text, [host, port, electionPort], observer, client) => {
    const { servers, problems } = read(`server.1=${text}`)
    expect(problems).toEqual([])
    expect(servers.get(1)).toEqual({
      sid: 1,
      quorumAddress: { host, port },
      electionAddress: { host, port: electionPort },
      clientAddress: client,
      observer,
    })
  },
)

const FORM = 'expected host:quorumPort:electionPort[:participant|observer][;[host:]clientPort]'

const REFUSED = [
  ['server.1=a', FORM],
  ['server.1=a:2888', FORM],
  ['server.1=::1:2888:3888', FORM],
  ['server.1=a:b:3888', FORM],
  ['server.1=a:2888:3888:boss', '"boss" is neither participant nor observer'],
  [
    'server.1=a:2888:3888;1;2;3',
    'expected at most two ";", before the client port and the TLS port',
  ],
  ['server.1=a:2888:3888;b:c', '"b:c" is not host:port'],
  ['server.1=a:2888:3888;70000', 'port 70000 is not from 1 to 65535'],
  ['server.1=a:0:3888', 'port 0 is not from 1 to 65535'],
  ['server.1=a:2888:2888', 'the quorum port and the election port must differ'],
  ['server.1=a:1:2|b:3:3', 'the quorum port and the election port must differ'],
  [`server.${2 ** 53}=a:2888:3888`, `expected server.N with N from 0 to ${2 ** 53 - 1}`],
  ['server.x=a:2888:3888', 'expected a number after the dot'],
  ['group.1=1,2', 'expected server ids with ":" between them'],
  ['weight.1=-1', 'expected a whole number from 0 to 1000000'],
] as const

test.each(REFUSED)('the configuration line %s is refused: %s', (line, reason) => {
  expect(read(line).problems).toEqual([`line 1: ${line}: ${reason}`])
})

test('a duplicate server id is refused, and the message names both lines', () => {
  expect(read('server.1=a:1:2', 'server.01=b:1:2').problems).toEqual([
    'line 2: server.01=b:1:2: line 1 has the same key; remove one of the two lines',
  ])
})

test('two servers with the same address are refused', () => {
  expect(read('server.1=a:1:2', 'server.2=a:3:2', 'server.3=b:1:2').problems).toEqual([
    'line 2: server.2: a:2 is also an address of server.1',
  ])
})

test('group and weight lines are parsed', () => {
  const { groups } = read('server.1=a:1:2', 'group.7=1:2', 'weight.1=3')
  expect(groups).toEqual({ groups: new Map([[7, [1, 2]]]), weights: new Map([[1, 3]]) })
  expect(read('server.1=a:1:2').groups).toBeUndefined()
})

test('the parser of server.N lines reports any invalid line as a problem and never throws', () => {
  const piece = fc.constantFrom(
    'a',
    '::1',
    '[::1]',
    ':',
    ';',
    '|',
    '2888',
    '70000',
    'observer',
    ' ',
  )
  const value = fc.array(piece, { maxLength: 9 }).map(pieces => pieces.join(''))
  const key = fc.constantFrom('server.1', 'server.2', 'server.x', 'group.1', 'weight.1')
  fc.assert(
    fc.property(fc.array(fc.tuple(key, value), { maxLength: 5 }), lines => {
      const { problems, servers } = read(...lines.map(pair => pair.join('=')))
      const wellFormed = servers.size + lines.filter(([name]) => !name.startsWith('server')).length
      expect(problems.length + wellFormed).toBeGreaterThanOrEqual(lines.length)
    }),
  )
})
