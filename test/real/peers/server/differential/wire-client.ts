import { connect } from 'node:net'
import type { Socket } from 'node:net'

/**
 * Why no frame arrived: the server closed the connection, or sent nothing within the time limit.
 */
export type Ending = 'closed' | 'silent'

const ANSWER_WITHIN_MS = 60_000

/**
 * A TCP connection that only splits the input into frames. The caller provides every byte that is
 * sent.
 */
export class WireClient {
  readonly #socket: Socket
  #received: Buffer = Buffer.alloc(0)
  #closed = false
  #wake: () => void = () => {}

  private constructor(socket: Socket) {
    this.#socket = socket
    socket.setNoDelay(true)
    socket.on('data', (bytes: Buffer) => {
      this.#received = Buffer.concat([this.#received, bytes])
      this.#wake()
    })
    const closed = (): void => {
      this.#closed = true
      this.#wake()
    }
    socket.on('end', closed)
    socket.on('close', closed)
    // Treat a socket error, such as a connection reset, like an ordinary close.
    socket.on('error', closed)
  }

  static open(port: number): Promise<WireClient> {
    return new Promise((resolve, reject) => {
      const socket = connect({ host: '127.0.0.1', port })
      socket.once('error', reject)
      socket.once('connect', () => {
        socket.removeListener('error', reject)
        resolve(new WireClient(socket))
      })
    })
  }

  write(bytes: Uint8Array): void {
    if (!this.#socket.destroyed) this.#socket.write(bytes)
  }

  /** Returns the payload of the next frame. */
  async frame(withinMs = ANSWER_WITHIN_MS): Promise<Buffer | Ending> {
    const ending = await this.#until(() => {
      if (this.#received.length < 4) return false
      return this.#received.length >= 4 + this.#received.readInt32BE(0)
    }, withinMs)
    if (ending !== undefined) return ending
    const end = 4 + this.#received.readInt32BE(0)
    const payload = this.#received.subarray(4, end)
    this.#received = this.#received.subarray(end)
    return payload
  }

  /** Returns everything that arrives until the server closes the connection. */
  async text(): Promise<string> {
    const ending = await this.#until(() => false, ANSWER_WITHIN_MS)
    return ending === 'closed' ? this.#received.toString() : `${this.#received.toString()} (open)`
  }

  destroy(): void {
    this.#socket.destroy()
  }

  async #until(enough: () => boolean, withinMs: number): Promise<Ending | undefined> {
    let late = false
    const timer = setTimeout(() => {
      late = true
      this.#wake()
    }, withinMs)
    try {
      for (;;) {
        if (enough()) return undefined
        if (this.#closed) return 'closed'
        if (late) return 'silent'
        await new Promise<void>(resolve => (this.#wake = resolve))
      }
    } finally {
      clearTimeout(timer)
    }
  }
}
