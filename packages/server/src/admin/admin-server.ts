/**
 * The AdminServer (ZooKeeper 3.9 `JettyAdminServer`), which answers commands over HTTP in JSON.
 * This file routes requests and handles `snapshot` and `restore`. The other commands are in
 * `admin-commands.ts`.
 */
import { messageOf, oneByOne, textAnswer } from '@baton/runtime'
import type { Clock, Disk, HttpAnswer, HttpRequest, Logger } from '@baton/runtime'
import type { Gathering } from '../clients/four-letter-words/watch-listing.ts'
import type { ServerConfig } from '../config/config.ts'
import type { SnapshotInfo } from '../storage/snapshots/file-snap.ts'
import { openWholeSnapshot, type WholeSnapshot } from '../storage/backup/whole-snapshot.ts'
import { formatZxid } from '../core/tree/zxid.ts'
import { RateLimit, checkAccess } from './admin-access.ts'
import { ADMIN_COMMANDS } from './admin-commands.ts'
import type { AdminAnswer, AdminCommand, Fields, ServerView } from './admin-commands.ts'
import { jsonPieces } from './json-text.ts'

export interface AdminOptions {
  readonly runtime: { readonly clock: Clock; readonly disk: Disk; readonly logger: Logger }
  readonly config: ServerConfig
  readonly initialConfiguration: string
  /** Returns the running server. A restore replaces it with a new one. */
  readonly server: () => AdminTarget
  /** Restarts the server from the uploaded snapshot, and returns the zxid of the restored state. */
  readonly restore: (body: AsyncIterable<Uint8Array>) => Promise<number>
}

/** The methods of a running server that the AdminServer calls. */
export interface AdminTarget {
  view(): ServerView
  /** Writes a snapshot. Rejects if the server cannot take one right now. */
  takeSnapshot(): Promise<Pick<SnapshotInfo, 'path' | 'zxid' | 'endZxid'>>
}

const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests'
const IN_ENSEMBLE =
  'this server is a member of an ensemble, which must be restored as a whole: stop all servers and see' +
  ' baton server restore --help'
const RESTORE_RUNNING = 'another restore is in progress; try again when it has ended'
/** The commands that expose or replace all data, and therefore require authorization. */
type Guarded = 'snapshot' | 'restore'
/**
 * The number of `snapshot` commands allowed per `admin.rateLimiterIntervalInMS`. For this command,
 * ZooKeeper reads the interval as microseconds instead of milliseconds, which makes it 1000 times
 * shorter. Baton does the same, so a failed backup can be repeated almost at once.
 */
const SNAPSHOTS_EACH = 1000
const SNAPSHOT = ['snapshot', 'snap']
const RESTORE = ['restore', 'rest']
const JSON_TYPE = 'application/json'

const commands = new Map<string, AdminCommand>(
  ADMIN_COMMANDS.flatMap(command => command.names.map(name => [name, command] as const)),
)
const LISTED = [
  ...ADMIN_COMMANDS.map(({ names }) => names[0] ?? ''),
  'restore',
  'snapshot',
].toSorted()

export class AdminServer {
  readonly #options: AdminOptions
  readonly #snapshots: RateLimit
  readonly #restores: RateLimit
  /**
   * A queue that lets only one snapshot be created at a time, because creating a snapshot may need
   * as much memory as the data tree.
   */
  readonly #making = oneByOne()
  #isRestoring = false

  constructor(options: AdminOptions) {
    this.#options = options
    this.#snapshots = new RateLimit(options.config.adminRateLimitMs / SNAPSHOTS_EACH)
    this.#restores = new RateLimit(options.config.adminRateLimitMs)
  }

  /** Answers one HTTP request. `target` is the path with its query string. */
  async answer(target: string, request: HttpRequest): Promise<HttpAnswer> {
    const { pathname, searchParams } = new URL(target, 'http://admin')
    const base = this.#options.config.adminUrl
    if (pathname === base || pathname === `${base}/`) return this.#list()
    if (!pathname.startsWith(`${base}/`)) return textAnswer(404, `commands are below ${base}\n`)
    const name = pathname.slice(base.length + 1)
    if (SNAPSHOT.includes(name)) return this.#snapshot(searchParams, request)
    if (RESTORE.includes(name)) return this.#restore(request)
    if (request.method === 'POST')
      return this.#json(name, { error: 'this command needs the method GET' }, 405)
    const command = commands.get(name)
    if (command === undefined) return this.#json(name, { error: `Unknown command: ${name}` })
    const { config, initialConfiguration, runtime, server } = this.#options
    const source = { ...server().view(), config, initialConfiguration, disk: runtime.disk }
    const primary = command.names[0] ?? name
    if (command.needsServing && !source.status.isServing) {
      return this.#json(name, { error: NOT_SERVING })
    }
    return this.#json(primary, await this.#gathered(command.answer(source, searchParams)))
  }

  #list(): HttpAnswer {
    const { adminUrl } = this.#options.config
    const links = LISTED.map(name => `<a href="${adminUrl}/${name}">${name}</a>\n<br/>\n`)
    return textAnswer(200, links.join(''), 'text/html; charset=utf-8')
  }

  /** Builds a JSON response. As in ZooKeeper, the fields `command` and `error` come last. */
  async #json(command: string, fields: Fields, status = 200): Promise<HttpAnswer> {
    const { error = null, ...rest } = fields
    const pieces: Buffer[] = []
    for (const piece of jsonPieces({ ...rest, command, error })) {
      pieces.push(Buffer.from(piece))
      if (piece.length > 0) await this.#nextTurn()
    }
    const body = Buffer.concat(pieces)
    const headers = { 'Content-Type': JSON_TYPE, 'Content-Length': String(body.length) }
    return { status, headers, body }
  }

  /**
   * Returns the fields of a command's response. A long listing is computed in steps, so that the
   * event loop can serve clients in between.
   */
  async #gathered(found: AdminAnswer): Promise<Fields> {
    if (!isGathering(found)) return found
    for (;;) {
      const step = found.next()
      if (step.done === true) return step.value
      await this.#nextTurn()
    }
  }

  #nextTurn(): Promise<void> {
    return new Promise(resolve => this.#options.runtime.clock.afterTurn(resolve))
  }

  /** Returns an error response if the command must not run now, and otherwise undefined. */
  #refusal(
    command: Guarded,
    request: HttpRequest,
    limit: RateLimit,
  ): Promise<HttpAnswer> | undefined {
    const { config, runtime, server } = this.#options
    const { status, tree } = server().view()
    const refuse = (code: number, error: string): Promise<HttpAnswer> =>
      this.#json(command, { error }, code)
    if (!status.isServing) return refuse(200, NOT_SERVING)
    const host = request.remote ?? ''
    const refusal = checkAccess({ header: request.header('authorization'), host }, config, tree)
    if (refusal !== undefined) return refuse(refusal.status, refusal.error)
    const isEnabled =
      command === 'snapshot' ? config.adminSnapshotEnabled : config.adminRestoreEnabled
    if (!isEnabled) return refuse(503, `admin.${command}.enabled=false`)
    if (limit.take(runtime.clock.now())) return undefined
    if (command === 'snapshot') status.metrics.snapshotRateLimitedCount++
    else status.metrics.restoreRateLimitedCount++
    const interval = `admin.rateLimiterIntervalInMS=${config.adminRateLimitMs}`
    return refuse(429, `the previous ${command} was too recent; try again later (${interval})`)
  }

  async #snapshot(query: URLSearchParams, request: HttpRequest): Promise<HttpAnswer> {
    const refusal = this.#refusal('snapshot', request, this.#snapshots)
    if (refusal !== undefined) return refusal
    const { server } = this.#options
    // ZooKeeper parses `streaming` with `Boolean.parseBoolean`, so any text but "true" is false.
    const isStreamed = (query.get('streaming') ?? 'true').toLowerCase() === 'true'
    try {
      const { file, zxid } = await this.#making(() => this.#make(isStreamed))
      const sizeBytes = await file.size()
      const headers = { last_zxid: formatZxid(zxid), snapshot_size: String(sizeBytes) }
      if (isStreamed) {
        const type = {
          'Content-Type': 'application/octet-stream',
          'Content-Length': `${sizeBytes}`,
        }
        return { status: 200, headers: { ...headers, ...type }, body: { file, sizeBytes } }
      }
      await file.close()
      const answer = await this.#json('snapshot', {})
      return { ...answer, headers: { ...headers, ...answer.headers } }
    } catch (error) {
      server().view().status.metrics.snapshotErrorCount++
      return this.#failed('snapshot', error)
    }
  }

  /**
   * Takes a snapshot and opens its file. If `isWhole` is true, the snapshot is made complete, so
   * that it can be restored without the txn log. A snapshot that a client downloads must be
   * complete, because the client does not receive the txn log.
   */
  async #make(isWhole: boolean): Promise<WholeSnapshot> {
    const { runtime, config, server } = this.#options
    const taken = await server().takeSnapshot()
    if (isWhole) return openWholeSnapshot(runtime.disk, config, taken)
    return { file: await runtime.disk.open(taken.path, 'read'), zxid: taken.zxid }
  }

  async #restore(request: HttpRequest): Promise<HttpAnswer> {
    const { runtime, config, server, restore } = this.#options
    if (request.method !== 'POST' || request.body === undefined) {
      return this.#json(
        'restore',
        { error: 'send the snapshot as the body of a POST request' },
        405,
      )
    }
    // Only a standalone server can be restored. In an ensemble, the other members have a newer
    // history, and would not accept the restored data.
    if (config.quorum !== undefined) return this.#json('restore', { error: IN_ENSEMBLE }, 409)
    const refusal = this.#refusal('restore', request, this.#restores)
    if (refusal !== undefined) return refusal
    // Allow only one restore at a time, because each upload has its own memory budget. The rate
    // limit does not ensure this, since a slow upload can take longer than its interval.
    if (this.#isRestoring) return this.#json('restore', { error: RESTORE_RUNNING }, 429)
    this.#isRestoring = true
    const begunMs = runtime.clock.now()
    try {
      const zxid = await restore(request.body)
      server()
        .view()
        .status.metrics.restoreTime.add(runtime.clock.now() - begunMs)
      return await this.#json('restore', { last_zxid: zxid })
    } catch (error) {
      server().view().status.metrics.restoreErrorCount++
      return this.#failed('restore', error)
    } finally {
      this.#isRestoring = false
    }
  }

  #failed(command: Guarded, error: unknown): Promise<HttpAnswer> {
    const text = messageOf(error)
    this.#options.runtime.logger.error(
      { error: text },
      `the AdminServer's command ${command} failed`,
    )
    return this.#json(command, { error: text }, 500)
  }
}

function isGathering(found: AdminAnswer): found is Gathering<Fields> {
  return typeof (found as { readonly next?: unknown }).next === 'function'
}
