import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { httpFetch, QuorumError, QuorumJournal } from '@baton/journal'
import type { QuorumJournalOptions } from '@baton/journal'
import { createNodeRuntime } from '@baton/runtime/node'
import type { Address } from '@baton/runtime'
import { expect } from 'vitest'
import { freePorts, untilListens } from './child.ts'
import type { Child, Teardown } from './child.ts'
import { editOps, startOp } from './edit-ops.ts'
import { javaCommand, MAIN, QUICK_JAVA } from './java.ts'
import { BATON } from './paths.ts'
import { writeSite } from './site.ts'
import type { SiteKeys } from './site.ts'

export const LAYOUT_VERSION = -67
const PADDING = 0xff
const NO_NAMENODES = {
  'dfs.namenode.rpc-address.mycluster.nn1': undefined,
  'dfs.namenode.rpc-address.mycluster.nn2': undefined,
}

export const NAMESPACE = {
  buildVersion: 'b',
  unused: 0,
  blockPoolID: 'BP-1',
  softwareVersion: '3.4.3',
  storageInfo: { layoutVersion: LAYOUT_VERSION, namespceID: 7, clusterID: 'c1', cTime: 0 },
}

export type JournalNodeKind = 'baton' | 'java'

export interface JournalNodeProcessOptions extends SiteKeys {
  /** The kind of JournalNode that `start` starts. The default is Baton. */
  readonly kind?: JournalNodeKind
  /** The release of Hadoop for a Java JournalNode. The default is the one in `test/real/peers/maven`. */
  readonly release?: string
  /** The directory for logs and configuration, and for the edits unless `edits` is given. */
  readonly directory: string
  readonly edits?: string
  /** The address on which the JournalNode listens. The default is 127.0.0.1. */
  readonly host?: string
  /** Wraps the JournalNode's command, for example with `SmallDisk.command`. */
  readonly wrap?: (command: readonly string[]) => readonly string[]
  readonly teardown: Teardown
}

/** A JournalNode as a real process that a test can stop and restart. */
export class JournalNodeProcess {
  readonly rpc: Address
  readonly http: Address
  readonly edits: string
  readonly #options: JournalNodeProcessOptions
  #child: Child | undefined
  #starts = 0

  private constructor(options: JournalNodeProcessOptions, ports: readonly number[]) {
    const [rpc = 0, http = 0] = ports
    const { host = '127.0.0.1' } = options
    this.rpc = { host, port: rpc }
    this.http = { host, port: http }
    this.edits = options.edits ?? join(options.directory, 'edits')
    this.#options = options
  }

  /** Creates a JournalNode with two free ports, but does not start its process. */
  static async create(options: JournalNodeProcessOptions): Promise<JournalNodeProcess> {
    return new JournalNodeProcess(options, await freePorts(2))
  }

  get child(): Child {
    if (this.#child === undefined) throw new Error('the JournalNode was never started')
    return this.#child
  }

  /**
   * Starts the JournalNode and waits until it listens. It has the same directory and ports whether
   * it runs as Baton's or as Java's JournalNode.
   */
  async start(
    changed: Pick<JournalNodeProcessOptions, 'kind' | 'core' | 'hdfs'> = {},
  ): Promise<Child> {
    const options = { kind: 'baton', ...this.#options, ...changed } as const
    const { directory, teardown, kind, release, core = {}, hdfs, wrap = all => all } = options
    const conf = join(directory, 'conf')
    const ports = { rpc: this.rpc.port, http: this.http.port }
    writeSite(conf, {
      ownJournalNode: { host: this.rpc.host, ports, directory: this.edits },
      core,
      hdfs: {
        'dfs.namenode.shared.edits.dir': undefined,
        // Baton's JournalNode would ask the sample's NameNodes whether one is active.
        ...(kind === 'baton' && NO_NAMENODES),
        ...hdfs,
      },
    })
    this.#starts += 1
    const flags = ['-Xmx192m', ...QUICK_JAVA, `-Dhadoop.log.dir=${directory}`]
    const peer = release === undefined ? 'hadoop' : (`hadoop@${release}` as const)
    const java = (): string[] => javaCommand(peer, MAIN.jn, { flags, classPath: [conf] })
    const child = teardown.start({
      name: `${kind} journalnode ${this.rpc.port}`,
      command: wrap(kind === 'java' ? java() : [...BATON, 'journalnode']),
      logFile: join(directory, `log.${this.#starts}`),
      env: { HADOOP_CONF_DIR: conf },
      cwd: directory,
    })
    this.#child = child
    await untilListens(child, this.rpc.port, this.rpc.host)
    return child
  }

  async stop(): Promise<number> {
    return this.child.stop()
  }

  async kill(): Promise<void> {
    await this.child.kill()
  }

  get(target: string): Promise<Response> {
    return fetch(`http://${this.http.host}:${this.http.port}${target}`)
  }

  directoryOf(journalId: string): string {
    return join(this.edits, journalId)
  }

  /** Returns a fingerprint of each file of a journal, except for the lock and temporary files. */
  files(journalId: string): ReadonlyMap<string, string> {
    const found = [...filesUnder(this.directoryOf(journalId))]
    return new Map(found.filter(([name]) => name !== 'in_use.lock'))
  }
}

function filesUnder(root: string): ReadonlyMap<string, string> {
  const found = new Map<string, string>()
  const visit = (directory: string): void => {
    for (const entry of readdirSync(directory, { withFileTypes: true })) {
      const path = join(directory, entry.name)
      if (entry.isDirectory()) visit(path)
      else if (!path.endsWith('.tmp'))
        found.set(relative(root, path), contentOf(readFileSync(path)))
    }
  }
  if (existsSync(root)) visit(root)
  return new Map([...found].sort(([a], [b]) => (a < b ? -1 : 1)))
}

/**
 * Returns a fingerprint of a file's content: the bytes in hexadecimal for a short file, and the
 * length and a hash for a long file.
 */
function contentOf(bytes: Buffer): string {
  if (bytes.length <= 64) return bytes.toString('hex')
  return `${bytes.length} bytes ${createHash('sha256').update(bytes).digest('hex')}`
}

/**
 * Checks that finalized segments with the same name have the same bytes on all JournalNodes. The
 * comparison ignores the padding at the end of a file. As in Hadoop, a segment that was finalized
 * during a recovery keeps its padding.
 */
export function expectFinalizedAlike(
  nodes: readonly JournalNodeProcess[],
  journalId: string,
): void {
  const seen = new Map<string, Buffer>()
  let comparedCount = 0
  for (const node of nodes) {
    const current = join(node.directoryOf(journalId), 'current')
    for (const name of readdirSync(current).filter(file => /^edits_\d+-\d+$/.test(file))) {
      const content = withoutPadding(readFileSync(join(current, name)))
      const other = seen.get(name)
      if (other !== undefined) comparedCount += 1
      expect(other?.equals(content) ?? true, `${name} differs`).toBe(true)
      seen.set(name, content)
    }
  }
  expect(comparedCount).toBeGreaterThan(0)
}

function withoutPadding(bytes: Buffer): Buffer {
  let end = bytes.length
  while (end > 0 && bytes[end - 1] === PADDING) end -= 1
  return bytes.subarray(0, end)
}

/** Creates a quorum writer with its own connections. The caller must close it. */
export function journalWriter(
  journalNodes: readonly Address[],
  journalId: string,
  options: Partial<QuorumJournalOptions> = {},
): QuorumJournal {
  const runtime = createNodeRuntime()
  return new QuorumJournal({
    runtime,
    journalNodes,
    journalId,
    namespace: NAMESPACE,
    user: 'hdfs',
    transfer: httpFetch(runtime),
    ...options,
  })
}

/** Starts a segment, writes `count` operations to it, and leaves it in progress. */
export async function writeSegment(
  writer: QuorumJournal,
  firstTxid: number,
  count: number,
): Promise<void> {
  await writer.startLogSegment(firstTxid, LAYOUT_VERSION)
  await writer.journal(firstTxid, 1, startOp(firstTxid))
  if (count > 1) await writer.journal(firstTxid + 1, count - 1, editOps(firstTxid + 1, count - 1))
}

/** Returns the message of the `QuorumError` with which `work` fails. Throws if `work` succeeds. */
export async function refusal(work: Promise<unknown>): Promise<string> {
  try {
    await work
  } catch (error) {
    if (error instanceof QuorumError) return error.message
    throw error
  }
  throw new Error('it was not refused')
}
