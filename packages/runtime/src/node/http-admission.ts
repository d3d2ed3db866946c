/**
 * Passes the input of a web port to Node's HTTP parser only when `Admission` allows it. To queue the
 * parsed requests would not be enough: one read can have a thousand, and parsing them takes time too.
 */
import type { ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { Admission } from '../admission.ts'
import { assert } from '../assert.ts'
import { nodeClock } from './node-clock.ts'

/**
 * The parser cannot be interrupted, so it gets pieces of this size. It then stops soon after a
 * connection was closed for having too many unanswered requests.
 */
const PIECE_BYTES = 4 * 1024

type Parse = (bytes: Buffer) => void

export class HttpAdmission {
  /** The first request of a connection, such as a health check, does not wait for busy clients. */
  readonly #firstRequests = new Admission(nodeClock)
  readonly #laterRequests = new Admission(nodeClock)

  /** Runs the handler of a parsed request. A pipelined one waits for the answer before it. */
  handle(response: ServerResponse, run: () => void): void {
    if (response.socket !== null) return run()
    response.once('socket', (socket: Socket) => {
      this.#laterRequests.enqueue(() => {
        if (!socket.destroyed) run()
      })
    })
  }

  /** Takes over the reading of a socket that was just handed to the HTTP server. */
  take(socket: Socket): void {
    const parse = socket.listeners('data').at(-1) as Parse | undefined
    assert(parse !== undefined, 'the HTTP server must listen for the data of its socket')
    let admission = this.#firstRequests
    let state: 'reading' | 'waiting' | 'admitted' = 'reading'
    const onAdmitted = (): void => {
      if (socket.destroyed) return
      state = 'admitted'
      socket.resume().read()
    }
    socket.off('data', parse).on('data', (bytes: Buffer) => {
      if (state === 'admitted' || (state === 'reading' && admission.admits())) {
        state = 'reading'
        admission = this.#laterRequests
        return parseInPieces(socket, bytes, parse)
      }
      // The bytes wait in the socket, so that its end cannot overtake them.
      socket.pause().unshift(bytes)
      if (state === 'reading') admission.enqueue(onAdmitted)
      state = 'waiting'
    })
  }
}

function parseInPieces(socket: Socket, bytes: Buffer, parse: Parse): void {
  for (let at = 0; at < bytes.length && !socket.destroyed; at += PIECE_BYTES) {
    // The HTTP server pauses a socket whose answers or request body pile up, and resumes it later.
    if (socket.isPaused()) return socket.unshift(bytes.subarray(at))
    parse(bytes.subarray(at, at + PIECE_BYTES))
  }
}
