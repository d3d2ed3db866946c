import { intercept } from '../intercept.ts'

/**
 * Wraps a network so that the observer `tap` sees all traffic. The traffic itself is not changed,
 * but `tap.deliver` may delay what a connection receives, and `tap.drops` may withhold it.
 */
export function tapNetwork(network, tap) {
  return intercept(network, {
    listen: (proceed, _address, onConnection) =>
      proceed({ 1: link => onConnection(tapConnection(link, tap)) }),
    connect: async proceed => tapConnection(await proceed(), tap),
  })
}

function tapConnection(link, tap) {
  let isClosed = false
  const leave = proceed => {
    if (!isClosed) tap.onLeave?.(link)
    return proceed()
  }
  return intercept(link, {
    send(proceed, bytes) {
      tap.onSend?.(bytes, link)
      return proceed()
    },
    close: leave,
    destroy: leave,
    onData(proceed, bytes) {
      if (tap.drops?.(link)) return
      tap.onReceive?.(bytes, link)
      if (tap.deliver === undefined) proceed()
      else tap.deliver(link, () => isClosed || proceed())
    },
    onClose(proceed, cause) {
      isClosed = true
      tap.onClose?.(cause, link)
      proceed()
    },
  })
}

const CALLS = [
  'transitionToActive',
  'transitionToStandby',
  'getServiceStatus',
  'monitorHealth',
  'versionRequest',
  'rollEditLog',
  'cedeActive',
]
const WORDS = CALLS.map(call => Buffer.from(call))
const WORD_BYTES_MAX = Math.max(...WORDS.map(word => word.length))

/** Finds method names in a Hadoop RPC stream, where they appear as plain text. */
export class CallFinder {
  #rest = Buffer.alloc(0)

  find(bytes) {
    const all = this.#rest.length === 0 ? Buffer.from(bytes) : Buffer.concat([this.#rest, bytes])
    const found = []
    CALLS.forEach((call, index) => {
      const word = WORDS[index]
      for (let at = all.indexOf(word); at >= 0; at = all.indexOf(word, at + 1)) {
        found.push({ at, end: at + word.length, call })
      }
    })
    found.sort((a, b) => a.at - b.at)
    const end = Math.max(0, ...found.map(one => one.end), all.length - WORD_BYTES_MAX + 1)
    this.#rest = Buffer.from(all.subarray(end))
    return found.map(one => one.call)
  }
}
