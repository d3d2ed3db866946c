/**
 * A small in-memory namespace of directories and files, where a file is a list of short text
 * entries. `plan` converts a request into edit log ops, and `apply` executes them. Applying the
 * same ops in the same order produces the same namespace on every NameNode.
 */
import { ServiceException } from '@baton/hadoop'
import { unreachable } from '@baton/runtime'
import { DamagedEditsError, type EditLogOp } from './edit-log-op.ts'

export type EditOperation =
  | { readonly kind: 'mkdir'; readonly path: string }
  | { readonly kind: 'append'; readonly path: string; readonly entry: string }

export interface ListedEntry {
  readonly name: string
  readonly directory: boolean
  /** The number of children of a directory, or the number of entries of a file. */
  readonly entryCount: number
}

type Node =
  | { readonly directory: true; readonly children: Map<string, Node> }
  | { readonly directory: false; readonly entries: string[] }

const PATH_CHARS_MAX = 1_000
const DEPTH_MAX = 64
export const ENTRY_CHARS_MAX = 4_096
/**
 * The limit on the total number of directories, files and entries, which are all kept in memory.
 */
const OBJECTS_MAX = 2_000_000
/** The inode ID of the root directory, as in Hadoop's `INodeId.ROOT_INODE_ID`. */
const ROOT_INODE_ID = 16_385
export const READ_COUNT_MAX = 10_000

export class Namespace {
  readonly #root: Node = { directory: true, children: new Map() }
  #objectCount = 0
  #lastInodeId = ROOT_INODE_ID

  /**
   * Converts a client's `operation` into the edit log ops that carry it out. The result is empty if
   * there is nothing to do. This method does not change the namespace, so the caller must pass the
   * ops to `apply` before it plans the next operation. `timeMs` is the current wall-clock time.
   * Throws `ServiceException` if the operation is not allowed.
   */
  plan(operation: EditOperation, timeMs: number): readonly EditLogOp[] {
    const { path } = operation
    const names = parsePath(path)
    if (this.#objectCount + names.length + 1 > OBJECTS_MAX) {
      throw new ServiceException(
        'java.io.IOException',
        `the namespace is full (limit: ${OBJECTS_MAX} objects)`,
      )
    }
    if (operation.kind === 'mkdir') return this.#planMkdir(names, path, timeMs)
    const { entry } = operation
    if (entry.length > ENTRY_CHARS_MAX) {
      const message = `an entry can have at most ${ENTRY_CHARS_MAX} characters`
      throw new ServiceException('java.io.IOException', message)
    }
    const parent = this.#find(names.slice(0, -1))
    if (names.length === 0 || parent?.directory !== true) throw notFound(path)
    const target = parent.children.get(names.at(-1) ?? '')
    if (target?.directory === true) throw notAFile(path)
    const count = (target?.entries.length ?? 0) + 1
    const added = { kind: 'addEntry', path, count, entry } as const
    if (target !== undefined) return [added]
    const made = { inodeId: this.#lastInodeId + 1, path, timeMs }
    return [{ kind: 'add', ...made }, { kind: 'close', ...made }, added]
  }

  /**
   * Applies an op that `plan` returned or that was read from the journal. Throws
   * `DamagedEditsError` if the op is inconsistent with the namespace.
   */
  apply(op: EditLogOp): void {
    switch (op.kind) {
      case 'startLogSegment':
      case 'endLogSegment':
      case 'close':
        return
      case 'mkdir':
        this.#lastInodeId = Math.max(this.#lastInodeId, op.inodeId)
        return this.#make(op.path, { directory: true, children: new Map() })
      case 'add':
        this.#lastInodeId = Math.max(this.#lastInodeId, op.inodeId)
        return this.#make(op.path, { directory: false, entries: [] })
      case 'addEntry': {
        const file = this.#find(splitPath(op.path) ?? [])
        if (file?.directory !== false || file.entries.length + 1 !== op.count) {
          throw new DamagedEditsError(
            `an edit adds entry ${op.count} to ${op.path}, which is not a file with ${op.count - 1} entries`,
          )
        }
        file.entries.push(op.entry)
        this.#objectCount += 1
        return
      }
      default:
        return unreachable(op)
    }
  }

  /** Lists a directory's children sorted by name. For a file, it lists the file itself. */
  ls(path: string): readonly ListedEntry[] {
    const names = parsePath(path)
    const node = this.#find(names)
    if (node === undefined) throw notFound(path)
    if (!node.directory) return [listed(names.at(-1) ?? '', node)]
    const children = [...node.children].map(([name, child]) => listed(name, child))
    return children.sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  /** Returns all entries of a file. The array is not a copy, so the caller must not modify it. */
  entries(path: string): readonly string[] {
    const node = this.#find(parsePath(path))
    if (node === undefined) throw notFound(path)
    if (node.directory) throw notAFile(path)
    return node.entries
  }

  /** Returns one OP_MKDIR for each directory in the path that does not exist yet, as HDFS does. */
  #planMkdir(names: readonly string[], path: string, timeMs: number): readonly EditLogOp[] {
    const ops: EditLogOp[] = []
    for (let depth = 1; depth <= names.length; depth += 1) {
      const node = this.#find(names.slice(0, depth))
      if (node?.directory === true) continue
      if (node !== undefined) {
        const className = 'org.apache.hadoop.fs.ParentNotDirectoryException'
        throw new ServiceException(className, `${path}: a part of the path is a file`)
      }
      const inodeId = this.#lastInodeId + ops.length + 1
      ops.push({ kind: 'mkdir', inodeId, path: `/${names.slice(0, depth).join('/')}`, timeMs })
    }
    return ops
  }

  #make(path: string, made: Node): void {
    const names = splitPath(path) ?? []
    const name = names.at(-1) ?? ''
    const parent = this.#find(names.slice(0, -1))
    if (name === '' || parent?.directory !== true || parent.children.has(name)) {
      throw new DamagedEditsError(
        `an edit creates ${path}, which already exists or has no parent directory`,
      )
    }
    parent.children.set(name, made)
    this.#objectCount += 1
  }

  #find(names: readonly string[]): Node | undefined {
    let at: Node | undefined = this.#root
    for (const name of names) at = at?.directory === true ? at.children.get(name) : undefined
    return at
  }
}

function listed(name: string, node: Node): ListedEntry {
  const entryCount = node.directory ? node.children.size : node.entries.length
  return { name, directory: node.directory, entryCount }
}

/** Splits a path into its components. Returns undefined if the path is invalid. */
function splitPath(path: string): readonly string[] | undefined {
  if (path === '/') return []
  const names = path.split('/').slice(1)
  const bad = names.some(name => name === '' || name === '.' || name === '..')
  if (!path.startsWith('/') || bad) return undefined
  return path.length > PATH_CHARS_MAX || names.length > DEPTH_MAX ? undefined : names
}

function parsePath(path: string): readonly string[] {
  const names = splitPath(path)
  if (names !== undefined) return names
  const className = 'org.apache.hadoop.fs.InvalidPathException'
  throw new ServiceException(className, `Invalid path name ${path.slice(0, 100)}`)
}

function notFound(path: string): ServiceException {
  const message = `File or directory ${path} does not exist`
  return new ServiceException('java.io.FileNotFoundException', message)
}

function notAFile(path: string): ServiceException {
  return new ServiceException('java.io.FileNotFoundException', `${path} is not a file`)
}
