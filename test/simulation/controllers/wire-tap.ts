/**
 * Wraps a network so that the observer `tap` sees all traffic. The traffic itself is not changed,
 * but `tap.deliver` may delay what a connection receives.
 */
export function tapNetwork(network, tap) {
  return {
    listen: (address, onConnection) =>
      network.listen(address, link => onConnection(new TappedConnection(link, tap))),
    connect: async (address, options) =>
      new TappedConnection(await network.connect(address, options), tap),
    resolve: host => network.resolve(host),
    reverse: ip => network.reverse(ip),
    slowLookups: () => network.slowLookups(),
    isOwnAddress: ip => network.isOwnAddress(ip),
  }
}

/**
 * A connection wrapper that reports all traffic to an observer (the tap). It sets its handlers on
 * the underlying connection only when the connection's user sets its own. Otherwise the underlying
 * connection would deliver buffered data before the user is ready for it.
 */
class TappedConnection {
  #link
  #tap
  #onData = () => {}
  #isClosed = false

  constructor(link, tap) {
    this.#link = link
    this.#tap = tap
  }

  get remote() {
    return this.#link.remote
  }
  get local() {
    return this.#link.local
  }
  get queuedBytes() {
    return this.#link.queuedBytes
  }

  send(bytes) {
    this.#tap.onSend?.(bytes, this.#link)
    return this.#link.send(bytes)
  }

  get onData() {
    return this.#onData
  }
  set onData(run) {
    this.#onData = run
    this.#link.onData = bytes => {
      this.#tap.onReceive?.(bytes, this.#link)
      this.#deliver(() => this.#onData(bytes))
    }
  }

  #deliver(run) {
    if (this.#tap.deliver === undefined) return run()
    this.#tap.deliver(this.#link, () => this.#isClosed || run())
  }

  get onDrain() {
    return this.#link.onDrain
  }
  set onDrain(run) {
    this.#link.onDrain = run
  }
  get onClose() {
    return this.#link.onClose
  }
  set onClose(run) {
    this.#link.onClose = cause => {
      this.#isClosed = true
      run(cause)
    }
  }

  pause() {
    this.#link.pause()
  }
  resume() {
    this.#link.resume()
  }
  close(reason) {
    this.#link.close(reason)
  }
  destroy(reason) {
    this.#link.destroy(reason)
  }
}

const CALLS = ['transitionToActive', 'transitionToStandby', 'getServiceStatus']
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
