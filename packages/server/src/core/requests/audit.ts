/**
 * Writes ZooKeeper's audit log, which records who changed which znode (ZooKeeper 3.9 `AuditHelper`,
 * `AuditEvent`). A client's change is logged by the server that the client is connected to. Any
 * other change is logged by the server that makes it.
 *
 * Unlike ZooKeeper, Baton also logs TTL znodes (ZOOKEEPER-4725) and the server's own deletions. It
 * separates ACL entries with commas, and masks the hashes of digest ids.
 */
import { CreateMode, ErrorCode, OpCode, Perms } from '@baton/jute'
import type { ACL, Id, MultiRequest } from '@baton/jute'
import { visibleLine } from '@baton/runtime'
import { maskAcl, whoAmI } from '../tree/acl.ts'
import type { DataTree, TxnResult } from '../tree/data-tree.ts'
import type { Txn } from '../tree/txn.ts'
import { operationOf } from './operations.ts'
import { toHexString } from './request.ts'
import type { Request } from './request.ts'

type Result = 'success' | 'failure' | 'invoked'

/** The fields of one line of the audit log, in the order in which they are written. */
interface AuditEvent {
  readonly session?: string | undefined
  readonly user?: string | undefined
  readonly ip?: string | undefined
  readonly operation: string
  readonly znode?: string | undefined
  readonly znode_type?: string | undefined
  readonly acl?: string | undefined
  readonly result: Result
}

/** Writes one line to the audit log. */
export type AuditLog = (line: string, result: Result) => void

const FIELDS = ['session', 'user', 'ip', 'operation', 'znode', 'znode_type', 'acl'] as const

function write(log: AuditLog, event: AuditEvent): void {
  const { result } = event
  const given = FIELDS.filter(name => event[name] !== undefined)
  const fields = given.map(name => `${name}=${visibleLine(event[name] ?? '')}`)
  log([...fields, `result=${result}`].join('\t'), result)
}

/** The fields of a write request, or of one operation in a multi, that go into the audit log. */
interface Asked {
  readonly path?: string
  readonly flags?: number
  readonly acl?: readonly ACL[] | null
}

export class Auditor {
  readonly #log: AuditLog
  readonly #serverUser: string

  /** Creates an auditor. `serverUser` is the operating system user that runs this server. */
  constructor(log: AuditLog, serverUser: string) {
    this.#log = log
    this.#serverUser = serverUser
  }

  onServer(operation: 'serverStart' | 'serverStop', result: Result): void {
    write(this.#log, { user: this.#serverUser, operation, result })
  }

  /** Logs an applied write that came from a client of this server or from the server itself. */
  onApplied(request: Request, txn: Txn, result: TxnResult): void {
    const operation = operationOf(request.type)?.auditedAs
    if (operation === undefined) return
    const asked = request.record as Asked | MultiRequest | undefined
    if (!isList(asked)) {
      const outcome = result.error === ErrorCode.ok ? 'success' : 'failure'
      this.#write(request, operation, asked, result.path ?? asked?.path, outcome)
      return
    }
    const { parts = [] } = result
    if (txn.type === OpCode.error || parts.some(({ type }) => type === OpCode.error)) {
      this.#write(request, operation, undefined, undefined, 'failure')
      return
    }
    for (const [at, { type, path }] of parts.entries()) {
      const name = operationOf(type)?.auditedAs
      if (name !== undefined) this.#write(request, name, asked[at]?.body, path, 'success')
    }
  }

  #write(
    { cnxn, ids }: Request,
    operation: string,
    asked: Asked | undefined,
    znode: string | undefined,
    result: Result,
  ): void {
    write(this.#log, {
      session: cnxn === undefined ? undefined : toHexString(cnxn.sessionId),
      user: cnxn === undefined ? this.#serverUser : formatUsers(ids),
      ip: ids.find(({ scheme }) => scheme === 'ip')?.id,
      operation,
      znode,
      znode_type: asked?.flags === undefined ? undefined : modeNames.get(asked.flags),
      acl: operation === 'setAcl' && asked?.acl ? aclText(asked.acl) : undefined,
      result,
    })
  }

  /**
   * Logs the deletion of a session's ephemeral znodes. Every server calls this just before it
   * applies the closeSession txn. `named` are the paths that the txn lists.
   */
  onSessionClosing(sessionId: bigint, named: readonly string[], tree: DataTree): void {
    const paths = new Set([...named, ...tree.ephemerals(sessionId)])
    for (const znode of paths) {
      write(this.#log, {
        session: toHexString(sessionId),
        user: this.#serverUser,
        operation: 'ephemeralZNodeDeletionOnSessionCloseOrExpire',
        znode,
        result: tree.get(znode) === undefined ? 'failure' : 'success',
      })
    }
  }
}

function isList(asked: Asked | MultiRequest | undefined): asked is MultiRequest {
  return Array.isArray(asked)
}

function formatUsers(ids: readonly Id[]): string | undefined {
  const users = whoAmI(ids).map(({ user }) => user)
  return users.filter(user => user.trim() !== '').join(',') || undefined
}

/** The names of Java's `CreateMode` constants in lower case, such as `persistent_sequential`. */
const modeNames: ReadonlyMap<number, string> = new Map(
  Object.entries(CreateMode).map(([name, flags]) => [
    flags,
    name.replaceAll(/[A-Z]/g, letter => `_${letter.toLowerCase()}`),
  ]),
)

const LETTERS = [
  [Perms.create, 'c'],
  [Perms.delete, 'd'],
  [Perms.read, 'r'],
  [Perms.write, 'w'],
  [Perms.admin, 'a'],
] as const

function aclText(list: readonly ACL[]): string {
  const texts = maskAcl(list).map(({ perms, id }) => {
    const letters = LETTERS.filter(([perm]) => (perms & perm) !== 0).map(([, letter]) => letter)
    return `${id.scheme}:${id.id}:${letters.join('')}`
  })
  return texts.join(',')
}
