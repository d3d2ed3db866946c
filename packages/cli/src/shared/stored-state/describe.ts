/** Describes txns and znodes as JSON data and as text. Password hashes are masked. */
import { errorName, OpCode, opCodeName } from '@baton/jute'
import type { ACL } from '@baton/jute'
import type { Txn } from '@baton/server'
import { permsText } from '../zookeeper/parse-acl.ts'
import { isText } from '../zookeeper/show-text.ts'

/** Formats an ACL as comma-separated entries such as `world:anyone:cdrwa`. */
export function aclText(list: readonly ACL[]): string {
  return list.map(({ perms, id }) => `${id.scheme}:${shownId(id)}:${permsText(perms)}`).join(',')
}

/**
 * Returns the id of an ACL entry for display. In the `digest` scheme, the password hash is replaced
 * with `x`, as ZooKeeper's getACL does for a client without the admin permission.
 */
function shownId({ scheme, id }: ACL['id']): string {
  return scheme === 'digest' ? id.replace(/:.*/s, ':x') : id
}

/** Returns UTF-8 data as text, and other data as base64 with the prefix `base64:`. */
export function dataText(data: Uint8Array): string {
  const bytes = Buffer.from(data)
  return isText(bytes) ? bytes.toString() : `base64:${bytes.toString('base64')}`
}

/**
 * Returns the fields of a txn as a plain object for output. If `withData` is false, the object has
 * only the length of the znode data, and not the data itself.
 */
export function txnFacts(txn: Txn, withData: boolean): Readonly<Record<string, unknown>> {
  const type = opCodeName(txn.type)
  if (txn.type === OpCode.multi) {
    return { type, txns: txn.body.map(part => txnFacts(part, withData)) }
  }
  if (txn.type === OpCode.error) return { type, error: errorName(txn.body.err) }
  const facts: Record<string, unknown> = { type }
  for (const [name, value] of Object.entries(txn.body ?? {})) {
    if (name === 'data') Object.assign(facts, dataFacts(value as Uint8Array | null, withData))
    else if (name === 'acl') facts[name] = aclText((value as readonly ACL[] | null) ?? [])
    else facts[name] = typeof value === 'bigint' ? Number(value) : value
  }
  return facts
}

export function dataFacts(
  data: Uint8Array | null,
  withData: boolean,
): { readonly dataBytes: number | null; readonly data?: string } {
  const dataBytes = data === null ? null : data.length
  return withData && data !== null ? { dataBytes, data: dataText(data) } : { dataBytes }
}

/**
 * The usual values of txn fields. The text output omits a field that has its usual value, whereas
 * `--json` includes all fields.
 */
const USUAL: Readonly<Record<string, unknown>> = {
  kind: 'persistent',
  ephemeral: false,
  acl: 'world:anyone:cdrwa',
  version: 0,
  aclVersion: 0,
  children: 0,
}
const LEFT_OUT: ReadonlySet<string> = new Set([
  'parentCVersion',
  'cversion',
  'czxid',
  'pzxid',
  'ctime',
])

/** Formats the fields of a txn on one line, as in `create /a dataBytes=5 …`. */
export function factsText(facts: Readonly<Record<string, unknown>>): string {
  const { type, path, txns, ...rest } = facts
  const words = Object.entries(rest)
    .filter(([name, value]) => USUAL[name] !== value && !LEFT_OUT.has(name))
    .map(([name, value]) => `${name}=${valueText(value)}`)
  const head = [type, path].filter(part => part !== undefined)
  const parts = Array.isArray(txns) ? [`{ ${txns.map(factsText).join('; ')} }`] : []
  return [...head, ...words, ...parts].join(' ')
}

function valueText(value: unknown): string {
  if (Array.isArray(value)) return `[${value.join(', ')}]`
  const text = String(value)
  return /[\s"]/.test(text) ? JSON.stringify(text) : text
}
