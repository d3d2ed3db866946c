/**
 * HDFS on several fake hosts, as far as the steps of `baton init` can tell. A client writes whenever
 * a NameNode serves, so a NameNode that serves without the latest txid has lost data.
 */
import { NetworkError, unmarked } from '@baton/runtime'
import { runStep } from '../src/init/steps/run-step.ts'
import { HadoopHost, IMAGE, JOURNAL, ZNODE, type Process } from './hadoop-host.ts'
import { HDFS_USER } from './step-host.ts'

export const FOLDER = '/root/folder'
export const PORTS = { namenode: 8020, zkfc: 8019, journalnode: 8485, server: 2181 }
const VERSION = `${JOURNAL}/ns/current/VERSION`

/** What happens to an operation of a step, which is a command or a change of a file. */
export type Fate = 'works' | 'fails' | 'interrupted' | 'killed'

/** Gives this fate to every operation with this text. */
export function at(text: string, fate: Fate) {
  return (_: number, what: string): Fate => (what.includes(text) ? fate : 'works')
}

interface Outcome {
  readonly isDone: boolean
  readonly text: string
  readonly operations: readonly string[]
}

export class SimulatedHdfs {
  hosts: HadoopHost[] = []
  journalHosts: readonly string[] = []
  serverHosts: readonly string[] = []
  znodes = new Set<string>()
  /** Hosts that answer no connection attempt. */
  silent = new Set<string>()
  /** The last txid that the client has written. */
  txid = 0
  epoch = 0
  segments: readonly object[] = []
  /** What the JournalNodes that have missed later edits report, by their hosts. */
  lagging = new Map<string, object>()
  /** What has gone wrong for good. */
  harm = ''

  addHost(name: string): HadoopHost {
    const host = Object.assign(new HadoopHost(), { name, cluster: this })
    this.hosts.push(host)
    return host
  }

  host(name: string): HadoopHost {
    return this.hosts.find(one => one.name === name)
  }

  copy(): SimulatedHdfs {
    const copy = copyInto(new SimulatedHdfs(), this)
    copy.hosts = this.hosts.map(host =>
      Object.assign(copyInto(new HadoopHost(), host), {
        cluster: copy,
        running: host.running.map(one => ({ ...one })),
      }),
    )
    return copy
  }

  #answering(names: readonly string[], kind: string): readonly HadoopHost[] {
    return names.map(name => this.host(name)).filter(host => host.daemon(kind))
  }

  #journals(): readonly HadoopHost[] {
    return this.#answering(this.journalHosts, 'journalnode').filter(host => host.has(VERSION))
  }

  isJournalFormatted(): boolean {
    return this.#journals().length > this.journalHosts.length / 2
  }

  #hasZooKeeper(): boolean {
    const { length } = this.serverHosts
    return length === 0 || this.#answering(this.serverHosts, 'server').length > length / 2
  }

  active(): Process | undefined {
    return this.hosts.map(host => host.daemon('namenode')).find(one => one?.isActive)
  }

  serves(): boolean {
    return this.active()?.isInSafeMode === false
  }

  #activate(nameNode: Process): void {
    for (const host of this.hosts)
      if (host.daemon('namenode')) host.daemon('namenode').isActive = false
    // A standby has read the JournalNodes' edits, but has not stored them.
    Object.assign(nameNode, { isActive: true, isInSafeMode: false, txid: this.txid })
    this.epoch++
    this.segments = [
      ...this.segments,
      { startTxId: this.txid, endTxId: this.txid, isInProgress: true },
    ]
  }

  /** Lets the daemons and the client react to what has happened. */
  settle(): void {
    const running = this.hosts.slice(0, 2).filter(host => host.daemon('namenode'))
    for (const host of running) {
      const one = host.daemon('namenode')
      if (!one.isHa) Object.assign(one, { isActive: true, isInSafeMode: one.isInSafeMode ?? false })
      else if (one.isActive && !this.isJournalFormatted()) this.harm ||= 'the journal is gone'
      else if (!this.active() && host.daemon('zkfc') && this.znodes.has(ZNODE))
        if (this.#hasZooKeeper() && this.isJournalFormatted()) this.#activate(one)
    }
    const [host, rival] = running.filter(one => one.daemon('namenode').isActive)
    if (rival) this.harm ||= 'two NameNodes are active'
    if (host === undefined || !this.serves()) return
    const active = host.daemon('namenode')
    if (active.txid !== this.txid) this.harm ||= 'the NameNode has lost edits'
    if (host.text(IMAGE) === `${this.txid}`) host.files.set(host.real(IMAGE), `${this.txid + 1}`)
    active.txid = ++this.txid
  }

  shareEdits(host: HadoopHost, isForced: boolean): boolean {
    const journals = this.#answering(this.journalHosts, 'journalnode')
    if (host.daemon('namenode') || journals.length < this.journalHosts.length) return false
    if (!isForced && this.#journals().length > 0) return false
    if (host.text(IMAGE) !== `${this.txid}`) this.harm ||= 'the journal was formatted with edits'
    for (const one of journals) one.create(VERSION, '', 0o600, HDFS_USER)
    this.epoch = 1
    this.segments = [{ startTxId: this.txid, endTxId: this.txid }]
    return true
  }

  dfsadmin([url, option, action]: readonly string[]): string | boolean {
    const host = this.host(new URL(url).hostname)
    const nameNode = host.daemon('namenode')
    if (nameNode === undefined) return false
    if (option === '-rollEdits') return nameNode.isActive === true
    if (option === '-saveNamespace') {
      if (nameNode.isInSafeMode) host.files.set(host.real(IMAGE), `${nameNode.txid}`)
      return nameNode.isInSafeMode === true
    }
    if (action === 'enter' || action === 'leave') nameNode.isInSafeMode = action === 'enter'
    if (option !== '-safemode') return false
    if (action === 'wait') return !nameNode.isInSafeMode
    return `Safe mode is ${nameNode.isInSafeMode ? 'ON' : 'OFF'}\n`
  }

  baton([command, ...words]: readonly string[]): string | boolean {
    const [nn1, nn2] = this.hosts.map(host => host.daemon('namenode'))
    const canFailOver = this.hosts.slice(0, 2).every(host => host.daemon('zkfc')) && nn1 && nn2
    switch (command) {
      case 'check':
        return true
      case 'zkfc':
        return this.#zkcli('create', ZNODE)
      case 'zkcli':
        return this.#zkcli(words[2], words[3])
      case 'haadmin':
        return nn1 !== undefined && (nn1.isActive ? 'active\n' : 'standby\n')
      case 'switchover':
        if (canFailOver) this.#activate(this.hosts[Number(words[0].at(-1)) - 1].daemon('namenode'))
        return Boolean(canFailOver)
      case 'journal':
        return JSON.stringify({
          journalNodes: this.#answering(this.journalHosts, 'journalnode').map(host =>
            host.has(VERSION)
              ? { writerEpoch: this.epoch, segments: this.segments, ...this.lagging.get(host.name) }
              : { isBlank: true },
          ),
        })
      case 'status': {
        const findings = nn1?.isHa === false ? [{ rule: 'without-ha' }] : []
        const nameNodes = nn1 && nn2 ? [{ id: 'nn2', differences: [] }] : []
        const json = JSON.stringify({ nameservices: [{ findings, nameNodes }] })
        return words[0] === '--json' ? json : Boolean(canFailOver)
      }
      default:
        return false
    }
  }

  #zkcli(verb: string, path: string): boolean {
    if (!this.#hasZooKeeper() || this.znodes.has(path) === (verb === 'create')) return false
    if (verb === 'create') this.znodes.add(path)
    else if (verb.startsWith('delete'))
      for (const one of this.znodes) if (one.startsWith(path)) this.znodes.delete(one)
    return true
  }

  #networkOf(own: HadoopHost) {
    const addressOf = (name: string) => `192.0.2.${name.at(-1)}`
    return {
      resolve: async (name: string) => [addressOf(name)],
      isOwnAddress: (address: string) => address === addressOf(own.name),
      connect: async ({ host: name, port }) => {
        if (this.silent.has(name)) throw TIMED_OUT
        const isOpen = this.host(name)?.running.some(({ kind }) => PORTS[kind] === port) ?? true
        if (isOpen) return { destroy() {} }
        throw REFUSED
      },
    }
  }

  runtimeOf(host: HadoopHost) {
    return { disk: diskOf(host), network: this.#networkOf(host) }
  }

  /** Runs a step, as in `h2 prepare`. `fateOf` gets the number and the text of each operation. */
  async run(
    typed: string,
    fateOf = (_at: number, _what: string): Fate => 'works',
  ): Promise<Outcome> {
    const [name, step, option] = typed.split(' ')
    const own = this.host(name)
    const interrupt = new AbortController()
    let kill = () => {}
    const killed = new Promise<false>(resolve => (kill = () => resolve(false)))
    const operations: string[] = []
    let [text, isKilled] = ['', false]
    const operate = async (what: string, act: () => Promise<unknown>, fail: () => unknown) => {
      const fate = isKilled ? 'killed' : fateOf(operations.push(what) - 1, what)
      if (fate === 'interrupted') interrupt.abort()
      if (fate === 'killed') {
        isKilled = true
        kill()
        // A killed program runs no `catch` and no `finally`.
        return new Promise(() => {})
      }
      own.nowMs += 10
      // Hadoop's tools fail when they have done a part of their work.
      if (fate === 'fails' && !/-(?:bootstrapStandby|initializeSharedEdits)/.test(what))
        return fail()
      const result = await act()
      this.settle()
      return fate === 'fails' ? fail() : result
    }
    const fullDisk = () => Promise.reject(FULL_DISK)
    const failure = () => ({ code: 125, stdout: '', stderr: 'It has failed.' })
    const host = Object.assign(Object.create(own), {
      run: (words, options) => operate(words.join(' '), () => own.run(words, options), failure),
      write: file => operate(`write ${file.path}`, () => own.write(file), fullDisk),
      remove: path => operate(`remove ${path}`, () => own.remove(path), fullDisk),
      sleep: ms => own.sleep(ms),
    })
    const around = {
      host,
      runtime: this.runtimeOf(own),
      env: { PATH: '/usr/bin' },
      print: (more: string) => void (text += more),
      interrupted: interrupt.signal,
    }
    const request = { directory: FOLDER, name: step, allowsDifferences: option !== undefined }
    const running = runStep(around, request).catch((error: Error) => {
      text += error.stack
      return false
    })
    const isDone = await Promise.race([running, killed])
    return { isDone, text: unmarked(text), operations }
  }
}

const TIMED_OUT = new NetworkError('ETIMEDOUT', 'no answer')
const REFUSED = new NetworkError('ECONNREFUSED', 'refused')
const FULL_DISK = new Error('ENOSPC: no space left on device')

/** The steps use the disk only for their lock and their log, and to read the merged files. */
function diskOf(host: HadoopHost) {
  const bytesOf = (path: string) => Buffer.from(host.text(path) ?? '')
  return {
    lock: async () => ({ release() {} }),
    stat: async (path: string) => ({ size: bytesOf(path).length }),
    open: async (path: string) => ({ read: () => bytesOf(path), append() {}, close() {} }),
  }
}

function copyInto<T extends object>(target: T, source: T): T {
  for (const [key, value] of Object.entries(source)) {
    if (typeof value === 'function') continue
    target[key] =
      value instanceof Map || value instanceof Set ? new value.constructor(value) : value
  }
  return target
}
