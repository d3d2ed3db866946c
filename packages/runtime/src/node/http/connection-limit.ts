/**
 * Limits the number of connections to the web port. At the limit, the connection that has been idle
 * longest is closed, so that idle connections cannot lock clients out. Connections that are waiting
 * for a response are kept.
 */
import type { ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { Logger } from '../../logging/logger.ts'
import { Refusals } from '../network/refusals.ts'

export const CONNECTIONS_MAX = 200
/**
 * The maximum number of unanswered HTTP requests on one connection. A client can have more than one
 * only by pipelining, which no known client does.
 */
export const ANSWERS_DUE_MAX = 16

export class ConnectionLimit {
  readonly #connectionsMax: number
  readonly #refusals: Refusals
  /** The idle connections, longest idle first. */
  readonly #silent = new Set<Socket>()
  /** The number of outstanding responses of each busy connection. */
  readonly #answersDue = new Map<Socket, number>()

  constructor(logger: Logger, connectionsMax = CONNECTIONS_MAX) {
    this.#connectionsMax = connectionsMax
    this.#refusals = new Refusals(refusedCount => {
      const fields = { refusedCount, connectionsMax }
      const advice = 'Close some of the pages or programs that wait for answers from this port'
      logger.warn(
        fields,
        `web connections were refused: the connection limit is reached. ${advice}`,
      )
    })
  }

  take(socket: Socket): void {
    this.#silent.add(socket)
    socket.once('close', () => {
      this.#silent.delete(socket)
      this.#answersDue.delete(socket)
    })
    if (this.#silent.size + this.#answersDue.size <= this.#connectionsMax) return
    const [longest] = this.#silent
    if (longest === undefined) return
    // Remove the socket from the idle set now. Its close event comes later, and until then another
    // new connection could pick the same socket to close.
    this.#silent.delete(longest)
    longest.destroy()
    // If all other connections were busy, the new connection was the only idle one, so it was the
    // one closed above. Count that as a refused connection.
    if (longest === socket) this.#refusals.add()
  }

  /**
   * Records that an HTTP request has arrived on `socket`, and returns true if it may be served. If
   * the connection has too many unanswered requests, this closes it and returns false.
   */
  serve(socket: Socket, response: ServerResponse): boolean {
    if (socket.destroyed) return false
    const due = (this.#answersDue.get(socket) ?? 0) + 1
    if (due > ANSWERS_DUE_MAX) {
      socket.destroy()
      return false
    }
    this.#silent.delete(socket)
    this.#answersDue.set(socket, due)
    response.once('close', () => this.#onAnswered(socket))
    return true
  }

  #onAnswered(socket: Socket): void {
    const due = this.#answersDue.get(socket)
    if (due === undefined || socket.destroyed) return
    if (due > 1) this.#answersDue.set(socket, due - 1)
    else {
      this.#answersDue.delete(socket)
      this.#silent.add(socket)
    }
  }
}
