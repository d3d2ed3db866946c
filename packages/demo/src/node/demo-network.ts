/**
 * Cuts a host of the demo off from the others. A firewall or a network namespace would need rights
 * that many users lack. So Node preloads a script into the demo's daemons, which holds back every
 * connection attempt and every request that would cross the cut. Baton's own code is unchanged,
 * keeps running, and notices only silence.
 *
 * Other programs still reach both sides, so the demo would see two active NameNodes.
 */
import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** The processes of a host, and the ports on which they listen. */
interface Host {
  readonly pids: readonly number[]
  readonly ports: readonly number[]
}

const CUT_FILE = 'cut-off.json'
const SCRIPT_FILE = 'network.cjs'
const SCRIPT = `const { readFileSync } = require('node:fs')
const { prototype } = require('node:net').Socket
const { connect } = prototype

function crossesCut(port) {
  const { pids, ports } = JSON.parse(readFileSync(__dirname + '/${CUT_FILE}', 'utf8'))
  return pids.includes(process.pid) !== ports.includes(Number(port))
}

prototype.connect = function (...target) {
  const [{ port }] = target.flat()
  if (port === undefined) return connect.apply(this, target)
  const deliver = (send, args) => {
    if (this.destroyed) return
    if (crossesCut(port)) setTimeout(deliver, 50, send, args)
    else send.apply(this, args)
  }
  for (const name of ['_write', '_writev', '_final']) {
    this[name] = (...args) => deliver(prototype[name], args)
  }
  this.connecting = true
  deliver(connect, target)
  return this
}
`

export class DemoNetwork {
  readonly #directory: string
  /** The value of NODE_OPTIONS that puts a process on this network. */
  readonly nodeOptions: string

  /** Writes the network's files into `directory`. */
  constructor(directory: string) {
    const script = join(directory, SCRIPT_FILE)
    this.#directory = directory
    this.nodeOptions = `--require ${JSON.stringify(script)}`
    writeFileSync(script, SCRIPT)
    this.reconnect()
  }

  cutOff(host: Host): void {
    const file = join(this.#directory, CUT_FILE)
    writeFileSync(`${file}.part`, JSON.stringify(host))
    renameSync(`${file}.part`, file)
  }

  /** Ends the cut. As with TCP, connections that are still open deliver what was held back. */
  reconnect(): void {
    this.cutOff({ pids: [], ports: [] })
  }
}
