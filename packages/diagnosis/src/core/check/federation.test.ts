import { Configuration } from '@baton/hadoop'
import { batonCmd, batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import { unmarked } from '@baton/runtime'
import { expect, test } from 'vitest'
import { completeAdvice } from '../advice.ts'
import { named } from '../subjects.ts'
import { nameNameservices } from './federation.ts'
import { merged } from './findings.ts'

const CONF = Configuration.fromEntries([['dfs.nameservices', 'a,b']])
const FOUND = { rule: 'r', severity: 'error', key: '', files: [], why: 'why' }
const nn1 = (nameservice, host) => ({ nameservice, kind: 'namenode', id: 'nn1', host })
const server = nameservice => ({ nameservice, kind: 'server', id: 'zk:2181', host: 'zk' })

function show(findings, own = [], asked = undefined) {
  return nameNameservices(merged(findings.map(one => ({ ...FOUND, ...one }))), own)
    .map(one => completeAdvice(CONF, one, asked))
    .map(({ why, remedy }) => unmarked(`${why} -> ${remedy}`))
}

test('equal faults of two NameNodes stay apart, and that of a shared server appears once', () => {
  const subjects = [nn1('a', 'h1'), nn1('b', 'h1'), server('a'), server('b')]
  const findings = subjects.map(one => ({
    ...named([one]),
    why: one.id,
    remedy: batonCmd('status'),
  }))
  expect(show(findings)).toEqual([
    'nameservice a, on h1: nn1 -> baton status -ns a',
    'nameservice b, on h1: nn1 -> baton status -ns b',
    'nameservices a and b: zk:2181 -> baton status',
  ])
})

test.each([
  [[nn1('a', 'h1')], 'nameservice a, on h1: why -> baton switchover -ns a'],
  [
    [nn1('a', 'h1'), nn1('b', 'h1')],
    'nameservices a and b, on h1: why -> baton switchover -ns NAMESERVICE',
  ],
])("advice on this host's NameNode ignores the -ns of the caller: %#", (own, expected) => {
  const found = { rule: 'namenode-not-supervised', remedy: batonCmdOnOne('switchover') }
  expect(show([found], own, 'b')).toEqual([expected])
})
