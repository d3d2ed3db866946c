import { OpCode } from '@baton/jute'
import type { Stat } from '@baton/jute'
import type { CreateMode, CreateModeName } from './core/create-mode.ts'
import { toData } from './core/defaults.ts'
import { CREATE_OPTIONS, findOperationProblem, opCodeOf } from './core/operation-table.ts'
import type { CallOptions, CreateOptions, Data, MultiOp, MultiOpResult } from './core/operation.ts'
import { checkOptions, surplusProblem, type Surplus } from './core/options.ts'

/** The result of one operation of a transaction. */
export interface TransactionResult {
  /** The znode's path, which includes the number of a new sequential znode. */
  readonly path: string
  /** The znode's Stat after `setData`. */
  readonly stat?: Stat
}

/** The version that a znode must have. By default, any version matches. */
type Version = number | { readonly version?: number | undefined }

interface Session {
  multi(ops: readonly MultiOp[], options?: CallOptions): Promise<readonly MultiOpResult[]>
}

/**
 * Collects operations that take effect together or not at all (ZooKeeper `Transaction`). They have
 * the same defaults as the client's methods. Invalid options cause a `RangeError`.
 */
export class Transaction {
  readonly #zk: Session
  readonly #ops: MultiOp[] = []

  constructor(zk: Session) {
    this.#zk = zk
  }

  create(
    path: string,
    data: Data | string,
    options: CreateMode | CreateModeName | CreateOptions = {},
    ...surplus: Surplus
  ): this {
    const given = typeof options === 'object' ? options : { mode: options }
    checkOptions(`create ${path}`, given, CREATE_OPTIONS)
    const op = { kind: 'create', path, data: toData(data), ...given } as const
    const problem = surplusProblem(surplus) ?? findOperationProblem(op)
    if (problem !== undefined) throw new RangeError(`create ${path}: ${problem}`)
    return this.#add(opCodeOf(op), {
      path,
      data: op.data,
      acl: op.acl,
      flags: op.mode,
      ttl: op.ttlMs,
    })
  }

  setData(path: string, data: Data | string, version?: Version, ...surplus: Surplus): this {
    return this.#add(OpCode.setData, {
      path,
      data,
      version: versionOf(`setData ${path}`, version, surplus),
    })
  }

  delete(path: string, version?: Version, ...surplus: Surplus): this {
    return this.#add(OpCode.delete, {
      path,
      version: versionOf(`delete ${path}`, version, surplus),
    })
  }

  /** Lets the transaction fail unless the znode exists and has this version. */
  check(path: string, version?: Version, ...surplus: Surplus): this {
    return this.#add(OpCode.check, { path, version: versionOf(`check ${path}`, version, surplus) })
  }

  /** Resolves with one result for each operation, or rejects with a `MultiError` if one fails. */
  async commit(options?: CallOptions): Promise<readonly TransactionResult[]> {
    const ops = [...this.#ops]
    const results = await this.#zk.multi(ops, options)
    return ops.map(({ body }, at) => ({ path: body.path, ...results[at]?.body }))
  }

  /** `multi` fills in the fields of `body` that are undefined. */
  #add(type: OpCode, body: object): this {
    this.#ops.push({ type, body } as MultiOp)
    return this
  }
}

function versionOf(
  subject: string,
  given: Version | undefined,
  surplus: Surplus,
): number | undefined {
  const problem = surplusProblem(surplus)
  if (problem !== undefined) throw new RangeError(`${subject}: ${problem}`)
  if (typeof given === 'number') return given
  checkOptions(subject, given, { version: true })
  return given?.version
}
