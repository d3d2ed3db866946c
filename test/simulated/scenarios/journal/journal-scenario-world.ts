/*
 * Simulates three JournalNodes and their writers, with the faults that a scenario asks for. All
 * links and disks have fixed delays, so the output does not depend on chance. Every scenario checks
 * that no acknowledged edit is lost.
 */
import { JournalChecker } from '../../worlds/journal/journal-checker.ts'
import { opsOfFile } from '../../worlds/journal/journal-ops.ts'
import { EDITS_DIRECTORY, JOURNAL_ID, NO_TAILING } from '../../worlds/journal/journal-world.ts'
import { JournalWorldSim } from '../../worlds/journal/journal-world.ts'
import { JournalWriter } from '../../worlds/journal/journal-writer.ts'
import { JournalNarrator } from './journal-narrator.ts'

export const CURRENT = `${EDITS_DIRECTORY}/${JOURNAL_ID}/current`
const LINK = { minMs: 1, maxMs: 1, loss: 0 }
const DISK = { minMs: 0.05, maxMs: 0.05, syncMinMs: 0.5, syncMaxMs: 0.5 }
const RETRANSMIT_MS = 50

/** A `JournalChecker` that also adds the writers' events to the scenario's output. */
class TellingChecker extends JournalChecker {
  #tell

  constructor(fail, tell) {
    super(fail)
    this.#tell = tell
  }

  acknowledged(by, ops, reign) {
    super.acknowledged(by, ops, reign)
    this.#tell(`${by}: ${rangeOf(ops)} acknowledged`)
  }

  epoch(by, reign) {
    super.epoch(by, reign)
    this.#tell(`${by}: has epoch ${reign.epoch}, and finished what was left`)
  }

  recovered(by, since, ops, before) {
    super.recovered(by, since, ops, before)
    this.#tell(`${by}: reads ${ops.length === 0 ? 'nothing' : rangeOf(ops)}`)
  }
}

export class JournalScenarioWorld {
  told = []
  narrator = new JournalNarrator(this.told)
  world = new JournalWorldSim({
    seed: 'scenario',
    nodeCount: 3,
    writerCount: 0,
    reignMs: 0,
    traceMax: 400,
    tailing: NO_TAILING,
    count: () => {},
    spy: {
      onJournalInput: (core, input) => {
        const operation = input.kind === 'outcome' ? this.narrator.operationOf(core) : undefined
        this.narrator.onInput(this.world.turnOf, core, input)
        if (operation !== undefined) this.#spring('after', operation)
      },
      onJournalEffects: (core, effects) => this.#onEffects(core, effects),
      onWriterCall: (node, call) => this.narrator.onCall(this.world.turnOf, node, call),
    },
  })
  #checker = new TellingChecker(
    text => this.world.sim.fail('a checker', text),
    text => this.told.push(text),
  )
  #writers = new Map()
  #clocks = new Map()
  #processes = new Map()
  #traps = []

  constructor() {
    const { sim } = this.world
    sim.network.splitChance = 0
    sim.network.setDefault(LINK)
    sim.network.sampleRetransmitMs = () => RETRANSMIT_MS
    for (const name of this.world.names) this.world.host(name).disk.setLatency(DISK)
    for (const slot of this.world.nodes.values()) slot.supervised = false
  }

  #onEffects(core, effects) {
    this.narrator.onEffects(this.world.turnOf, core, effects)
    for (const effect of effects) {
      if (effect.kind === 'storage') this.#spring('before', effect.operation)
    }
  }

  // Faults

  trap(node, when, operation) {
    if (when !== 'before' && when !== 'after') throw new Error(`${when} is no time`)
    this.#traps.push({ node, when, operation })
  }

  #spring(when, { kind }) {
    const node = this.world.turnOf
    const found = this.#traps.find(
      trap => trap.node === node && trap.when === when && trap.operation === kind,
    )
    if (found === undefined) return
    this.#traps = this.#traps.filter(trap => trap !== found)
    this.told.push(`(power fails at ${node} ${when} ${kind})`)
    this.world.host(node).crash()
  }

  /**
   * Arranges for a JournalNode's host to crash just before its next disk operation of this kind on
   * a path that contains `pathPart`.
   */
  crashAt(node, kind, pathPart) {
    const host = this.world.host(node)
    host.disk.onOperation = operation => {
      if (operation.kind !== kind || !operation.path.includes(pathPart)) return undefined
      host.disk.onOperation = undefined
      this.told.push(`(power fails at ${node} before ${kind} of ${pathPart})`)
      host.crash()
      return 'EIO'
    }
  }

  start(node) {
    this.world.host(node).restart()
    this.world.nodes.get(node)?.start()
  }

  // Writers

  /** Returns the writer on this host, creating it on first use. */
  async writer(name) {
    const { sim, addresses } = this.world
    const known = this.#writers.get(name)
    if (known !== undefined) return known
    const process = this.world.host(name).spawn('writer', runtime => {
      const options = { random: sim.random.fork(name), isOver: () => false }
      const writer = new JournalWriter(runtime, {
        name,
        addresses,
        checker: this.#checker,
        ...options,
        updateCommittedTxid: false,
        count: () => {},
      })
      this.#writers.set(name, writer)
      this.#clocks.set(name, runtime.clock)
    })
    this.#processes.set(name, process)
    await sim.runUntil(() => this.#writers.has(name))
    return this.writer(name)
  }

  stop(name, durationMs) {
    this.#processes.get(name)?.stall(durationMs)
  }

  /** Runs a function inside the writer's simulated process. */
  inTurnOf(name, run) {
    this.#clocks.get(name)?.after(0, run)
  }

  forget(name) {
    this.#writers.get(name)?.close()
    this.#writers.delete(name)
  }

  // Inspection

  segments(node) {
    const { disk } = this.world.host(node)
    const names = disk.paths().flatMap(path => /\/current\/(edits_[^/]*)$/.exec(path)?.[1] ?? [])
    return names.map(name => {
      const ops = opsOfFile(disk.peek(`${CURRENT}/${name}`) ?? new Uint8Array())
      const range = ops.length === 0 ? 'nothing' : rangeOf(ops)
      const isWhole = /^edits_\d+-\d+$/.test(name)
      const kind = isWhole ? 'finalized' : name.replace(/^edits_(inprogress_)?0*/, 'in progress, ')
      return `${range} ${kind}`
    })
  }

  /** Reads an epoch file. Returns undefined if it does not exist. */
  epoch(node, name) {
    const { disk } = this.world.host(node)
    const path = `${CURRENT}/${name}`
    if (!disk.paths().includes(path)) return 'missing'
    return Buffer.from(disk.peek(path) ?? [])
      .toString()
      .trim()
  }

  /** Removes the edits after `lastTxid` from an in-progress segment. */
  shorten(node, firstTxid, lastTxid) {
    const { disk } = this.world.host(node)
    const path = disk.paths().find(name => name.includes(`edits_inprogress_`)) ?? ''
    const bytes = disk.peek(path) ?? new Uint8Array()
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    let end = 8
    for (let txid = firstTxid; txid <= lastTxid; txid += 1) end += view.getUint32(end + 1) + 5
    disk.put(path, bytes.slice(0, end))
  }
}

function rangeOf(ops) {
  return `${ops[0]?.txid}-${ops.at(-1)?.txid}`
}
