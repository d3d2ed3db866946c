import { FaultPoints, faultyNetwork, HOWS } from '../fault-points.ts'
import { intercept } from '../intercept.ts'

/*
 * Counts the RPC calls and disk operations of each JournalNode separately,
 * and injects one of these faults into chosen ones:
 *
 * | at   | how         |                                                              |
 * | call | error       | the link is reset in place of sending                        |
 * | call | lost        | sent and carried out; reset with the answer                  |
 * | call | never       | sent, then silence both ways until the healing               |
 * | disk | error       | EIO, not done                                                |
 * | disk | full        | ENOSPC, not done                                             |
 * | disk | crashBefore | power fails before it is done, and comes back soon           |
 * | disk | crashAfter  | power fails when it is done, before the JournalNode knows it |
 */
const DISK_HOWS = ['error', 'crashBefore', 'crashAfter']
/**
 * Matches renames and removals. If one fails with an error other than EIO, nothing has changed on
 * disk, so the JournalNode can continue.
 */
const CHANGES_NAME = /^(rename|remove) /
const NODES = [0, 1, 2]

/**
 * The disk operations that change nothing. If one of them fails, only the current call to the
 * JournalNode fails.
 */
const LOOKS = new Set(['stat', 'list', 'size', 'read', 'close'])
const DOWN_MS = 15

export class NodeFaults {
  world
  #calls
  #disks
  #diskFaults
  #isArmed = false
  /**
   * The host whose power the next fault cuts. The cut happens just before its process would run
   * again.
   */
  #doomed
  diskHitCount = 0

  constructor(faults) {
    const ofNode = node => faults.filter(fault => fault.node === node && fault.at === 'call')
    this.#calls = NODES.map(node => new FaultPoints(ofNode(node)))
    this.#disks = NODES.map(() => [])
    this.#diskFaults = faults.filter(({ at }) => at === 'disk')
  }

  get hitCount() {
    const calls = this.#calls.map(({ hit }) => hit.length)
    return calls.reduce((sum, count) => sum + count, this.diskHitCount)
  }

  get points() {
    return NODES.flatMap(node => [
      ...this.#calls[node].labels.map((label, index) => {
        return { label, node, at: 'call', index, hows: HOWS }
      }),
      ...this.#disks[node].map((label, index) => {
        const hows = CHANGES_NAME.test(label) ? [...DISK_HOWS, 'full'] : DISK_HOWS
        return { label, node, at: 'disk', index, hows }
      }),
    ])
  }

  /** Wraps a writer's runtime so that its connections can be made to fail. */
  wrap(runtime) {
    const { names } = this.world
    const faulty = this.#calls.map(points => faultyNetwork(runtime, points, ''))
    const connect = (proceed, ...args) =>
      faulty[names.indexOf(args[0].host)]?.connect(...args) ?? proceed()
    return { ...runtime, network: intercept(runtime.network, { connect }) }
  }

  arm() {
    const { world } = this
    this.#isArmed = true
    for (const points of this.#calls) points.armed = true
    world.names.forEach((name, node) => {
      world.host(name).disk.onOperation = ({ kind, path }) => this.#onDisk(node, kind, path)
    })
    world.onTurn = ({ host }) => {
      if (host.name === this.#doomed) this.#crash(host.name)
    }
  }

  /** Stops injecting faults and resets the connections that were silenced. */
  heal() {
    this.#isArmed = false
    for (const points of this.#calls) {
      points.armed = false
      points.heal()
    }
  }

  #onDisk(node, kind, path) {
    if (!this.#isArmed || LOOKS.has(kind)) return undefined
    const labels = this.#disks[node]
    const index = labels.length
    labels.push(`${kind} ${path}`)
    const name = this.world.names[node]
    const fault = this.#diskFaults.find(one => one.node === node && one.index === index)
    if (fault === undefined) return undefined
    this.diskHitCount += 1
    if (fault.how === 'crashAfter') this.#doomed = name
    if (fault.how === 'crashBefore') this.#crash(name)
    if (fault.how === 'full') return 'ENOSPC'
    return fault.how === 'crashAfter' ? undefined : 'EIO'
  }

  #crash(name) {
    this.#doomed = undefined
    this.world.crashHost(name, DOWN_MS)
  }
}
