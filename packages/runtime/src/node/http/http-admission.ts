/**
 * Admits the requests of a web port. Normally Node parses a request at once, and only its handler
 * waits. But one read can hold a thousand pipelined requests, and parsing them takes time too. So
 * when a client pipelines, the input of the open connections also waits before it is parsed.
 */
import type { ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { Admission } from '../../time/admission.ts'
import { assert } from '../../values/assert.ts'
import { nodeClock } from '../node-clock.ts'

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
  readonly #input = new Admission(nodeClock)
  readonly #hasAsked = new WeakSet<Socket>()
  /** The connections whose input goes straight to the parser, which is faster. */
  readonly #direct = new Set<Socket>()

  take(socket: Socket): void {
    this.#direct.add(socket)
    socket.once('close', () => this.#direct.delete(socket))
  }

  /** Runs the handler of a request. A pipelined request also waits for the answer before it. */
  handle(socket: Socket, response: ServerResponse, run: () => void): void {
    const admission = this.#hasAsked.has(socket) ? this.#laterRequests : this.#firstRequests
    this.#hasAsked.add(socket)
    const isPipelined = response.socket === null
    if (!isPipelined && admission.admits()) return run()
    const enqueue = (): void =>
      admission.enqueue(() => {
        if (!socket.destroyed) run()
      })
    if (!isPipelined) return enqueue()
    response.once('socket', enqueue)
    for (const other of this.#direct) {
      // Node would not restart the reading of a socket that it has paused, or is parsing now.
      if (other === socket || other.isPaused()) continue
      this.#direct.delete(other)
      admitInput(other, this.#input)
    }
  }
}

/** Puts `admission` between a socket and the HTTP server's parser. */
function admitInput(socket: Socket, admission: Admission): void {
  if (socket.destroyed) return
  const parse = socket.listeners('data').at(-1) as Parse | undefined
  assert(parse !== undefined, 'the HTTP server must listen for the data of its socket')
  let state: 'reading' | 'waiting' | 'admitted' = 'reading'
  const onAdmitted = (): void => {
    if (socket.destroyed) return
    state = 'admitted'
    socket.resume().read()
  }
  socket.off('data', parse).on('data', (bytes: Buffer) => {
    if (state === 'admitted' || (state === 'reading' && admission.admits())) {
      state = 'reading'
      return parseInPieces(socket, bytes, parse)
    }
    // The bytes wait in the socket, so that its end cannot overtake them.
    socket.pause().unshift(bytes)
    if (state === 'reading') admission.enqueue(onAdmitted)
    state = 'waiting'
  })
}

function parseInPieces(socket: Socket, bytes: Buffer, parse: Parse): void {
  for (let at = 0; at < bytes.length && !socket.destroyed; at += PIECE_BYTES) {
    // The HTTP server pauses a socket whose answers or request body pile up, and resumes it later.
    if (socket.isPaused()) return socket.unshift(bytes.subarray(at))
    parse(bytes.subarray(at, at + PIECE_BYTES))
  }
}
