import { implement, IpcServer, ServiceException, ZKFCProtocol } from '@baton/hadoop'
import type { CallContext, IpcServerOptions } from '@baton/hadoop'
import { BUILD, DiskError, formatAddress, oneByOne, within } from '@baton/runtime'
import { REASON_CHARS_MAX } from '../core/controller/reason.ts'
import type { Address, Runtime } from '@baton/runtime'
import { ControlProtocol } from './control-protocol.ts'
import type { OutputRequest } from './control-protocol.ts'
import type { AdminAccess } from './admin-access.ts'
import {
  eventWithoutOutput,
  hasOutput,
  reportHasOutput,
  reportWithoutOutput,
} from '../reports/script-output.ts'
import { PAUSE_MS_MAX } from '../core/pause-requests.ts'
import type { PauseRequest, ResumeRequest } from '../core/pause-requests.ts'
import type { EventsPage, EventsRequest } from '../history/event-page.ts'
import type { ControllerReport } from '../reports/report.ts'
import type { TakeoverVerdict } from '../core/readiness/takeover.ts'
import type { EventSender } from '../history/event-sender.ts'
import type {
  ServiceAction,
  ServiceAnswerError,
  ServiceRequest,
} from '../core/inputs-and-effects.ts'

/**
 * The most RPC requests that may wait for an answer at one time. Hadoop's controller limits them
 * with three handler threads and a call queue.
 */
const REQUESTS_MAX = 64
/**
 * The most calls of any kind in progress, which is the length of Hadoop's call queue. All calls that
 * wait for a check of the takeover are answered in one turn, which must not delay the lease.
 */
const CALLS_MAX = 300
/**
 * The most refused requests that are recorded as events per minute. The limit keeps a client from
 * flooding the event history.
 */
const REFUSALS_MAX = 10
const MINUTE_MS = 60_000
/**
 * The longest user name that is stored in an event. A limit is needed because, with simple
 * authentication, a caller can send any name.
 */
const USER_LENGTH_MAX = 100
/** The limit on queued reads of the event file. */
const READS_MAX = 8
/** If the caller's rights are still unknown after this time, the reply has no output of scripts. */
const RIGHTS_WITHIN_MS = 500

export interface ZkfcRpcServerOptions {
  readonly runtime: Pick<Runtime, 'clock' | 'network' | 'logger'>
  readonly address: Address
  /** The ids of all NameNodes of the nameservice. */
  readonly nodes: readonly string[]
  readonly logIn: IpcServerOptions['logIn'] | undefined
  readonly authorize: IpcServerOptions['authorize'] | undefined
  readonly access: Pick<AdminAccess, 'check' | 'maySeeOutput'>
  readonly step: (request: ServiceRequest) => void
  readonly events: Pick<EventSender, 'send'>
  readonly report: () => ControllerReport
  readonly judgeTakeover: () => Promise<TakeoverVerdict>
  readonly judgeWithPreconditions: () => Promise<TakeoverVerdict>
  /** Resolves when the pauses have been written to disk, or when that has failed. */
  readonly whenPausesWritten: () => Promise<void>
  readonly readEvents: (request: EventsRequest) => Promise<EventsPage>
}

/**
 * Serves ZKFCProtocol to controllers and `haadmin`, both Hadoop's and Baton's. The same port also
 * serves Baton's own control protocol.
 */
export class ZkfcRpcServer {
  readonly #options: ZkfcRpcServerOptions
  readonly #server: IpcServer
  readonly #waiting = new Map<number, (error: ServiceAnswerError | undefined) => void>()
  #lastRequest = 0
  /** The times of the refusals in the last minute. */
  #refusedMs: number[] = []
  #readCount = 0
  /**
   * Makes reads of the event file run one at a time. On a hung disk, each read blocks one of Node's
   * few I/O threads. Those threads also resolve host names, so many parallel reads by monitoring
   * clients could delay a failover.
   */
  readonly #readOneByOne = oneByOne()
  #open = false

  constructor(options: ZkfcRpcServerOptions) {
    this.#options = options
    const { runtime, address, logIn, authorize } = options
    const guards = { ...(logIn && { logIn }), ...(authorize && { authorize }) }
    this.#server = new IpcServer(runtime, { address, callsInFlightMax: CALLS_MAX, ...guards })
    this.#server.register(ZKFCProtocol.name, {
      cedeActive: implement(ZKFCProtocol.cedeActive, ({ millisToCede }, context) =>
        this.#serve('cedeActive', context, () => ({
          kind: 'cedeRequested',
          periodMs: millisToCede,
        })),
      ),
      gracefulFailover: implement(ZKFCProtocol.gracefulFailover, (_request, context) =>
        this.#serve('gracefulFailover', context, () => ({ kind: 'failoverRequested' })),
      ),
    })
    this.#server.register(ControlProtocol.name, {
      getControllerStatus: implement(
        ControlProtocol.getControllerStatus,
        async (request, context) => {
          const judge =
            request.checksPreconditions === true
              ? options.judgeWithPreconditions
              : options.judgeTakeover
          const checked = request.checksTakeover === true && { takeover: await judge() }
          const reply = { ...options.report(), version: BUILD.version, ...checked }
          const isShown = reportHasOutput(reply) && (await this.#showsOutput(request, context))
          return isShown ? reply : reportWithoutOutput(reply)
        },
      ),
      getEvents: implement(ControlProtocol.getEvents, async (request, context) => {
        const page = await this.#readEvents(request)
        const isShown = page.events.some(hasOutput) && (await this.#showsOutput(request, context))
        return isShown ? page : { ...page, events: page.events.map(eventWithoutOutput) }
      }),
      pause: implement(ControlProtocol.pause, (request, context) =>
        this.#act('pause', context, () => {
          const owner = `${context.user.slice(0, USER_LENGTH_MAX)} at ${context.remote.host}`
          const subject = this.#subjectOf(request)
          const pause = checkedPause(request, options.runtime.clock.wallTime())
          const cause = request.cause === 'safeMode' && {
            cause: request.cause,
            ...(request.hasFutureBlocks === true && { hasFutureBlocks: request.hasFutureBlocks }),
          }
          return { kind: 'pauseRequested', pause: { ...pause, ...subject, ...cause, owner } }
        }),
      ),
      resume: implement(ControlProtocol.resume, (request, context) =>
        this.#act('resume', context, () => ({
          kind: 'resumeRequested',
          ...this.#subjectOf(request),
          ...(request.givesUpEdits === true && { givesUpEdits: true }),
        })),
      ),
      announceSwitchover: implement(ControlProtocol.announceSwitchover, (request, context) =>
        this.#serve('announceSwitchover', context, () => ({
          kind: 'switchoverAnnounced',
          isExpected: request.isExpected === true,
        })),
      ),
      retry: implement(ControlProtocol.retry, (_request, context) =>
        this.#act('retry', context, () => ({ kind: 'retryRequested' })),
      ),
    })
  }

  /** Starts listening and resolves to the bound address. */
  listen(): Promise<Address> {
    return this.#server.listen()
  }

  /** Begins to accept requests, once the controller has started. */
  start(): void {
    this.#open = true
  }

  answer(request: number, error: ServiceAnswerError | undefined): void {
    const settle = this.#waiting.get(request)
    this.#waiting.delete(request)
    settle?.(error)
  }

  close(): Promise<void> {
    this.#open = false
    for (const request of [...this.#waiting.keys()]) this.answer(request, SHUTTING_DOWN)
    return this.#server.close()
  }

  /**
   * Carries out a request that changes the controller's state. The reply is the controller's status
   * report after the change.
   */
  async #act(
    name: string,
    context: CallContext,
    readAction: () => ServiceAction,
  ): Promise<ControllerReport> {
    await this.#serve(name, context, readAction)
    await this.#options.whenPausesWritten()
    return reportWithoutOutput(this.#options.report())
  }

  async #showsOutput({ wantsOutput }: OutputRequest, caller: CallContext): Promise<boolean> {
    if (wantsOutput !== true) return false
    const { runtime, access } = this.#options
    return (await within(runtime.clock, RIGHTS_WITHIN_MS, access.maySeeOutput(caller))) === true
  }

  async #readEvents({ after, sinceMs }: EventsRequest): Promise<EventsPage> {
    if (this.#readCount >= READS_MAX) throw new ServiceException(IO_EXCEPTION, 'try again later')
    this.#readCount += 1
    try {
      const request = {
        ...(typeof after === 'string' ? { after } : {}),
        ...(typeof sinceMs === 'number' ? { sinceMs } : {}),
      }
      return await this.#readOneByOne(() => this.#options.readEvents(request))
    } catch (error) {
      if (error instanceof DiskError) throw new ServiceException(IO_EXCEPTION, error.message)
      throw error
    } finally {
      this.#readCount -= 1
    }
  }

  async #serve(
    name: string,
    context: CallContext,
    readAction: () => ServiceAction,
  ): Promise<Record<never, never>> {
    const user = context.user.slice(0, USER_LENGTH_MAX)
    const caller = `${user} at ${formatAddress(context.remote)}`
    try {
      await this.#options.access.check(context)
    } catch (error) {
      if (error instanceof ServiceException) this.#onRefused(name, caller, error)
      throw error
    }
    const { callerContext } = context
    const request = (this.#lastRequest += 1)
    const from = { request, caller, ...(callerContext !== undefined && { callerContext }) }
    const error = await this.#ask({ ...readAction(), ...from })
    if (error !== undefined) throw new ServiceException(error.className, error.message)
    return {}
  }

  /**
   * Returns the NameNode that a pause or resume request names. An unknown id throws, so that a
   * typing error cannot apply the request to all NameNodes.
   */
  #subjectOf({ namenodeId }: ResumeRequest): { readonly namenodeId?: string } {
    if (namenodeId === undefined) return {}
    const { nodes } = this.#options
    if (nodes.includes(namenodeId)) return { namenodeId }
    return refuse(`unknown NameNode id; the ids of this nameservice are ${nodes.join(', ')}`)
  }

  #onRefused(request: string, caller: string, { message }: ServiceException): void {
    const now = this.#options.runtime.clock.now()
    this.#refusedMs = this.#refusedMs.filter(at => now - at < MINUTE_MS)
    if (this.#refusedMs.length >= REFUSALS_MAX) return
    this.#refusedMs.push(now)
    const cause = message.slice(0, REASON_CHARS_MAX)
    this.#options.events.send({ kind: 'requestRefused', request, caller, cause })
  }

  #ask(input: ServiceRequest): Promise<ServiceAnswerError | undefined> {
    if (!this.#open) return Promise.resolve(NOT_STARTED)
    if (this.#waiting.size >= REQUESTS_MAX) return Promise.resolve(TOO_BUSY)
    return new Promise(resolve => {
      this.#waiting.set(input.request, resolve)
      this.#options.step(input)
    })
  }
}

function refuse(why: string): never {
  throw new ServiceException('java.lang.IllegalArgumentException', why)
}

/** Validates a pause request. Throws `ServiceException` for an invalid field. */
function checkedPause(
  { reason, untilMs }: Partial<PauseRequest>,
  nowMs: number,
): Pick<PauseRequest, 'reason' | 'untilMs'> {
  if (typeof reason !== 'string' || reason.trim() === '') return refuse('a pause needs a reason')
  if (reason.length > REASON_CHARS_MAX) {
    return refuse(`the reason is longer than ${REASON_CHARS_MAX} characters`)
  }
  if (typeof untilMs !== 'number' || !Number.isSafeInteger(untilMs)) {
    return refuse('a pause needs an end time')
  }
  if (untilMs <= nowMs)
    return refuse("the end of the pause is in the past according to this host's clock")
  if (untilMs > nowMs + PAUSE_MS_MAX) return refuse('a pause can last at most 7 days')
  return { reason, untilMs }
}

const IO_EXCEPTION = 'java.io.IOException'
const SHUTTING_DOWN = { className: IO_EXCEPTION, message: 'this failover controller is stopping' }
const NOT_STARTED = { className: IO_EXCEPTION, message: 'this failover controller is starting' }
const TOO_BUSY = {
  className: IO_EXCEPTION,
  message: `this failover controller has ${REQUESTS_MAX} pending requests already; try again later`,
}
