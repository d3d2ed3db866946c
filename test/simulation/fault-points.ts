import { DiskError, NetworkError } from '@baton/runtime'

/*
 * Counts the operations of a process (sending an RPC or a ZooKeeper request, running a program,
 * using a disk), and makes chosen ones fail in one of three ways:
 *
 * - `error`: the operation is not done. A connection is reset, a program exits with 1, and a disk
 *   reports EIO.
 * - `never`: no answer arrives. A connection goes silent in both directions after sending, a program
 *   hangs, and a disk blocks until `heal` is called.
 * - `lost`: the operation is done, but is reported as failed in the same way as for `error`.
 *
 * A connect is refused, times out, or is reset after it succeeds. `heal` resets silent links.
 */
export const HOWS = ['error', 'never', 'lost']

export class FaultPoints {
  /** A description of each I/O operation that has been counted so far, in order. */
  labels = []
  /** While this is true, I/O operations are counted and can be made to fail. */
  armed = false
  #points
  hit = []
  /** Unblocks all operations that an injected fault has made hang. */
  heal = () => {}
  healed = new Promise(resolve => {
    this.heal = resolve
  })

  constructor(points = []) {
    this.#points = new Map(points.map(({ index, how }) => [index, how]))
  }

  /**
   * Counts one I/O operation. If a fault is planned for this operation, returns the kind of that
   * fault. Otherwise returns undefined.
   */
  pass(label) {
    if (!this.armed) return undefined
    const index = this.labels.length
    this.labels.push(label)
    const how = this.#points.get(index)
    if (how !== undefined) this.hit.push({ index, how })
    return how
  }

  wrap(runtime, label) {
    return {
      ...runtime,
      network: faultyNetwork(runtime, this, label),
      exec: faultyExec(runtime.exec, this, label),
      disk: faultyDisk(runtime.disk, this, label),
    }
  }
}

/**
 * The name of a simulated program that never exits. It runs in place of the fencing command when a
 * fault makes that command hang.
 */
export const HANGING_PROGRAM = 'hang'
const REASON = 'a fault was injected'

export function faultyNetwork({ network, clock }, points, who) {
  return {
    listen: (address, onConnection) => network.listen(address, onConnection),
    connect: async (address, options) => {
      const how = points.pass(`${who} connect :${address.port}`)
      if (how === 'error') throw new NetworkError('ECONNREFUSED', address, REASON)
      if (how === 'never') {
        await new Promise(resolve => clock.after(options.timeoutMs, resolve))
        throw new NetworkError('ETIMEDOUT', address, REASON)
      }
      const link = await network.connect(address, options)
      if (how === 'lost') clock.after(1, () => link.destroy(REASON))
      return faultyLink(link, points, who)
    },
    resolve: host => network.resolve(host),
    reverse: ip => network.reverse(ip),
    slowLookups: () => network.slowLookups(),
    isOwnAddress: ip => network.isOwnAddress(ip),
  }
}

/**
 * Wraps a connection so that chosen calls of `send` fail. All other data passes through unchanged.
 */
function faultyLink(link, points, who) {
  let silent = false
  let loseAnswer = false
  let onData = () => {}
  let onClose = () => {}
  const send = bytes => {
    const how = points.pass(`${who} -> :${link.remote.port} ${nameOf(bytes)}`)
    if (silent) return true
    if (how === 'error') {
      link.destroy(REASON)
      return true
    }
    const answer = link.send(bytes)
    if (how === 'never') {
      silent = true
      void points.healed.then(() => link.destroy(REASON))
    }
    if (how === 'lost') loseAnswer = true
    return answer
  }
  return new Proxy(link, {
    get: (target, key) => {
      if (key === 'send') return send
      if (key === 'onData') return onData
      if (key === 'onClose') return onClose
      const value = Reflect.get(target, key, target)
      return typeof value === 'function' ? value.bind(target) : value
    },
    set: (target, key, value) => {
      if (key === 'onData') {
        onData = value
        target.onData = bytes => {
          if (silent) return
          if (loseAnswer) return target.destroy(REASON)
          onData(bytes)
        }
        return true
      }
      if (key === 'onClose') {
        onClose = value
        // Report an injected fault to the connection's user as a reset by the peer.
        target.onClose = cause =>
          onClose(cause.reason === REASON ? { ...cause, kind: 'reset' } : cause)
        return true
      }
      return Reflect.set(target, key, value, target)
    },
  })
}

const METHOD =
  /(transitionTo\w+?|getServiceStatus|monitorHealth|cedeActive|gracefulFailover)(?=\W|$|\x12)/

/** Matches Hadoop's request header, which has the method name and then the protocol's class. */
const HADOOP_METHOD = /\n.([A-Za-z]+)\x12.org\.apache\.hadoop\./s

function nameOf(bytes) {
  const text = Buffer.from(bytes).toString('latin1')
  return (METHOD.exec(text) ?? HADOOP_METHOD.exec(text))?.[1] ?? `${bytes.length} bytes`
}

function faultyExec(exec, points, who) {
  return {
    run: async (command, options) => {
      const how = points.pass(`${who} exec ${command.at(-1) ?? ''}`)
      const failed = { exitCode: 1, stdout: '', stderr: '', timedOut: false }
      if (how === 'error') return failed
      if (how === 'never') return exec.run([HANGING_PROGRAM], options)
      const result = await exec.run(command, options)
      return how === 'lost' ? { ...result, exitCode: 1 } : result
    },
  }
}

const CHANGES = [
  'rename',
  'link',
  'remove',
  'removeMany',
  'removeDirectory',
  'makeDirectory',
  'syncDirectory',
  'list',
  'stat',
  'realPath',
  'copyAccess',
]
const FILE_CHANGES = ['append', 'write', 'writeDurably', 'sync', 'truncate', 'read', 'size']

function faultyDisk(disk, points, who) {
  const faulty = faultyMethods(disk, CHANGES, points, who)
  return {
    ...faulty,
    lock: path => disk.lock(path),
    isFull: path => disk.isFull(path),
    open: (path, mode) =>
      inject(points, `${who} open ${path}`, path, async () =>
        faultyFile(await disk.open(path, mode), points, who),
      ),
  }
}

function faultyFile(file, points, who) {
  const faulty = faultyMethods(file, FILE_CHANGES, points, `${who} ${file.path}`)
  return {
    ...faulty,
    path: file.path,
    isAtPath: () => file.isAtPath(),
    close: () => file.close(),
  }
}

function faultyMethods(target, names, points, who) {
  const made = names.map(name => {
    const method = target[name]
    const call = (...args) => {
      const path = typeof args[0] === 'string' ? args[0] : who
      const label = `${who} ${name} ${typeof args[0] === 'string' ? args[0] : ''}`
      return inject(points, label, path, () => method.apply(target, args))
    }
    return [name, call]
  })
  return Object.fromEntries(made)
}

async function inject(points, label, path, run) {
  const how = points.pass(label)
  const failed = new DiskError('EIO', path)
  if (how === 'error') throw failed
  if (how === 'never') await points.healed
  const result = await run()
  if (how === 'lost') throw failed
  return result
}
