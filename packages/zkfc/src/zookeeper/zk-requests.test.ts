import { CreateMode } from '@baton/client'
import { expect, test } from 'vitest'
import { requestFor, submitTo } from './zk-requests.ts'

const acl = [{ perms: 31, id: { scheme: 'sasl', id: 'hdfs' } }]
const data = Uint8Array.of(1)
const onChange = () => {}
const LOCK = '/ha/ActiveStandbyElectorLock'
const CRUMB = '/ha/ActiveBreadCrumb'
const STAT = { version: 3, czxid: 5, mzxid: 8, ephemeralOwner: 77n, cversion: 2 }

test.each([
  [
    'the lock ends with its session',
    { op: 'create', path: 'lock', data },
    { path: LOCK, data, acl, mode: CreateMode.ephemeral },
  ],
  [
    'the breadcrumb outlasts its session',
    { op: 'create', path: 'crumb', data },
    { path: CRUMB, data, acl, mode: CreateMode.persistent },
  ],
  [
    'the breadcrumb is replaced only in the version that was read',
    { op: 'setData', path: 'crumb', data, version: 4 },
    { path: CRUMB, data, version: 4 },
  ],
  [
    'the breadcrumb is deleted only in the version that was read',
    { op: 'delete', path: 'crumb', version: 4 },
    { path: CRUMB, version: 4 },
  ],
  ['a watch is set', { op: 'exists', path: 'lock', watch: true }, { path: LOCK, watch: onChange }],
  ['no watch is set unasked', { op: 'exists', path: 'parent' }, { path: '/ha' }],
  ['the breadcrumb is read', { op: 'getData', path: 'crumb' }, { path: CRUMB }],
  ['the server catches up', { op: 'sync', path: 'parent' }, { path: '/ha' }],
])('the request for an operation ensures that %s', (_, operation, request) => {
  const made = requestFor(operation, { parentPath: '/ha', acl }, onChange)
  expect(made).toEqual({ kind: operation.op, ...request })
})

/** Submits a request to a client that gives these answers, by the kind of request. */
function resultOf(request, answers) {
  const results = []
  const client = { submit: ({ kind, path }, reply) => path === CRUMB && reply(...answers[kind]) }
  submitTo(client, { path: CRUMB, ...request }, result => results.push(result))
  expect(results).toHaveLength(1)
  return results[0]
}

const WITH_STAT = { ok: true, version: 3, zxid: 8, owner: 77n, childVersion: 2 }

test.each([
  ['getData', [undefined, { data, stat: STAT }], { ...WITH_STAT, data }],
  ['getData', [undefined, { data: null, stat: STAT }], WITH_STAT],
  ['setData', [undefined, STAT], WITH_STAT],
  ['setData', [{ codeName: 'badVersion' }], { ok: false, error: 'badVersion' }],
  ['exists', [undefined, STAT], WITH_STAT],
  ['exists', [], { ok: false, error: 'noNode' }],
  ['delete', [], { ok: true }],
  ['delete', [undefined, null], { ok: true }],
  ['create', [undefined, LOCK], { ok: true }],
])('the result of %s has what ZooKeeper has answered (%#)', (kind, answer, result) => {
  expect(resultOf({ kind, mode: CreateMode.ephemeral }, { [kind]: answer })).toStrictEqual(result)
})

test.each([
  ['succeeds', [], [undefined, STAT], { ok: true, zxid: 5 }],
  ['is followed by a deletion', [], [], { ok: true }],
  ['fails', [{ codeName: 'nodeExists' }], [undefined, STAT], { ok: false, error: 'nodeExists' }],
])('a breadcrumb whose creation %s gets no zxid but its own', (_, create, exists, result) => {
  const request = { kind: 'create', mode: CreateMode.persistent }
  expect(resultOf(request, { create, exists })).toStrictEqual(result)
})
