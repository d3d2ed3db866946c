/**
 * Passes on the connections of a storm in batches. Node accepts one in each turn, so each would
 * otherwise be served alone, with its own sync of the log and its own packets to other servers.
 */
import type { Clock } from '../../time/clock.ts'

/** The first requests of a batch are handled in one turn, which must stay short. */
const BATCH_COUNT_MAX = 64

export class AcceptBatches<Socket> {
  readonly #clock: Pick<Clock, 'afterTurn'>
  readonly #pass: (socket: Socket) => void
  #batch: Socket[] = []

  constructor(clock: Pick<Clock, 'afterTurn'>, pass: (socket: Socket) => void) {
    this.#clock = clock
    this.#pass = pass
  }

  /**
   * Keeps a paused socket until its batch is full, or a turn brings no further connection.
   *
   * `roomCount` is the number of connections that the socket's host may still open. A batch takes at
   * most half of them, because a connection that its client has closed counts until it is read.
   */
  add(socket: Socket, roomCount: number): void {
    const batch = this.#batch
    const count = batch.push(socket)
    if (count >= Math.min(BATCH_COUNT_MAX, roomCount / 2)) return this.flush()
    const afterNextTurn = (): void => {
      if (this.#batch === batch && batch.length === count) this.flush()
    }
    this.#clock.afterTurn(() => this.#clock.afterTurn(afterNextTurn))
  }

  flush(): void {
    const batch = this.#batch
    this.#batch = []
    for (const socket of batch) this.#pass(socket)
  }
}
