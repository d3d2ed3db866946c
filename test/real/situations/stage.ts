import { setTimeout as sleep } from 'node:timers/promises'
import type { StatusJson } from '@baton/diagnosis/status'
import type { WithoutActive } from '@baton/zkfc'
import { until, type Teardown } from '../../support/child.ts'
import { DAEMONS } from '../../support/stand-in-cluster.ts'
import { Client, type Gap } from './client.ts'
import { actionsFor } from './hands.ts'
import { Hosts } from './hosts.ts'
import type { Host } from './hosts.ts'
import { followManual } from './manual.ts'
import { isAsExpected, type Says, type Situation } from './read-table.ts'
import { fillDisk, giveJournalToOtherCluster, loseMyId, overload } from './troubles.ts'

/*
 * Runs the test cases of `situations.txt` one after the other on one cluster. For each case it
 * causes the fault, records what `baton status` says, and then follows the advice in that output.
 */

const POLL_EVERY_MS = 400
/** The standby rolls the edit log every two minutes. The test does so more often. */
const ROLL_EVERY_MS = 10_000
const WHOLE_HISTORY = 'history --limit 1000'

export interface Shown {
  readonly exitCode: number
  readonly text: string
  /** The advice for each finding of `baton status`, starting with the most severe finding. */
  readonly advice: readonly string[]
  readonly isHealthy: boolean
}

/**
 * The result of one test case: what Baton printed during the fault, and the operator's actions that
 * repaired the cluster.
 */
export interface Played {
  readonly says: Says
  readonly actions: readonly string[]
  /** The output of `baton status` after the operator's actions. */
  readonly last: Shown
  /** Only for a test case in which a client measures the outage. */
  readonly outage: MeasuredOutage | undefined
}

export interface MeasuredOutage {
  readonly ofClient: Gap
  /** What `baton status` said during the outage. Null if the outage was over by then. */
  readonly ofStatus: StatusJson['lastActive']
  readonly ofHistory: WithoutActive
}

export interface StageOptions {
  /**
   * How long to wait until `baton status` reports the fault. The wait for the cluster to become
   * healthy again may take five times as long, because a JournalNode waits two minutes before it
   * restores its journal.
   */
  readonly patienceMs: number
  /**
   * A callback for additional checks. It runs after `baton status` has reported the fault, and
   * before the cluster is repaired.
   */
  readonly onShown?: (shown: Shown) => Promise<void>
}

export class Stage {
  readonly hosts: Hosts
  readonly #options: StageOptions
  #given: readonly string[] = []

  private constructor(hosts: Hosts, options: StageOptions) {
    this.hosts = hosts
    this.#options = options
  }

  static async start(teardown: Teardown, options: StageOptions): Promise<Stage> {
    return new Stage(await Hosts.start(teardown), options)
  }

  /** The host on which the simulated operator runs commands. It is the host of the NameNode nn2. */
  get operatorHost(): Host {
    return this.hosts.host('host2')
  }

  async play(situation: Situation): Promise<Played> {
    const { given, do: steps, isMeasured, endsAtOnce, says: expected } = situation
    await this.#makeReady(given)
    const oldCount = await this.#countChanges()
    const client = isMeasured ? await this.#startClient() : undefined
    for (const step of steps) await this.#do(step)
    const shown = await this.#untilShown(expected)
    await this.#options.onShown?.(shown)
    const ofStatus = client === undefined ? null : (await this.#readJson()).lastActive
    if (endsAtOnce) await this.#endOutage(shown)
    const { actions, last } = await this.#follow()
    const history = await this.#newChanges(oldCount, expected)
    const outage = client && { ofStatus, ...(await this.#endMeasuring(client, oldCount)) }
    return { says: { ...this.#summarize(shown, expected), history }, actions, last, outage }
  }

  /** Follows only the first piece of advice, and waits until a NameNode is active. */
  async #endOutage({ advice: [first = ''] }: Shown): Promise<void> {
    for (const { run } of actionsFor(first, this.hosts, this.operatorHost)) await run()
    const isOver = async (): Promise<boolean> => (await this.readStatus()).exitCode < 2
    const options = { withinMs: this.#options.patienceMs, everyMs: POLL_EVERY_MS }
    await until(`the outage ends after "${first}"`, isOver, options)
  }

  async #startClient(): Promise<Client> {
    const client = new Client(this.hosts.nameNodes.map(({ rpcAddress }) => rpcAddress))
    this.hosts.client = client
    this.hosts.teardown.add(() => client.close())
    await client.untilAnswered()
    return client
  }

  async #endMeasuring(client: Client, oldCount: number): Promise<Omit<MeasuredOutage, 'ofStatus'>> {
    await client.untilAnswered()
    client.close()
    const { changes } = JSON.parse(
      (await this.operatorHost.baton(`${WHOLE_HISTORY} --json`)).stdout,
    )
    return { ofClient: client.longestGap, ofHistory: changes.at(-oldCount - 1).withoutActive }
  }

  async #readJson(): Promise<StatusJson> {
    return JSON.parse((await this.operatorHost.baton('status --json')).stdout).nameservices[0]
  }

  async readStatus(): Promise<Shown> {
    const { exitCode, text } = await this.operatorHost.baton('status')
    // The remedy of the forecast belongs to no finding.
    const findings = text.replace(/(loses power or network: .*)\n {2}-> .*/g, '$1')
    const advice = [...findings.matchAll(/^ {2}-> (.*)$/gm)].map(([, line = '']) => line)
    return { exitCode, text, advice, isHealthy: exitCode === 0 && advice.length === 0 }
  }

  #summarize({ exitCode, text, advice }: Shown, expected: Says): Omit<Says, 'history'> {
    const { hosts } = this
    const [first = ''] = text.split('\n')
    const status = `${exitCode}  ${hosts.named(first.replace(/^mycluster: /, ''))}`
    const [, prediction = 'none'] = /loses power or network: (.*)$/m.exec(text) ?? []
    const estimate = expected.estimate.map(() => prediction)
    const shown = withoutRest(advice, expected.advice)
    return { status: [status], estimate, advice: shown.map(line => hosts.named(line)) }
  }

  /** Brings the cluster into a healthy state in which nn1 is active. */
  async #makeReady(given: readonly string[]): Promise<void> {
    for (const host of this.hosts.all) host.restoreConfiguration()
    if (this.hosts.nameNodes.length > 2) await followManual(this.hosts, 'Remove a NameNode')
    if (this.#given.join() !== given.join()) {
      this.#given = given
      for (const host of this.hosts.all) {
        host.usual = new Map(given.map(setting => setting.split(' = ') as [string, string]))
        host.writeFiles()
        await host.restart('baton-zkfc')
      }
    }
    const { last } = await this.#follow()
    if (!last.isHealthy) throw new Error(`the cluster is not healthy at the start:\n${last.text}`)
    if (!last.text.startsWith('mycluster: nn2 is active')) return
    await this.operatorHost.baton('switchover --to nn1')
    await this.#follow()
  }

  async #untilShown(expected: Says): Promise<Shown> {
    const endAt = Date.now() + this.#options.patienceMs
    for (;;) {
      const shown = await this.readStatus()
      const found = { ...this.#summarize(shown, expected), history: expected.history }
      if (isAsExpected(found, expected) || Date.now() > endAt) return shown
      await sleep(POLL_EVERY_MS)
    }
  }

  /**
   * Follows the advice of `baton status`, the most severe first, until the cluster is healthy. An
   * action may be needed twice, for example if a NameNode was started too early and then fenced. It
   * is repeated only after the first sentence of the status has changed.
   */
  async #follow(): Promise<{ readonly actions: readonly string[]; readonly last: Shown }> {
    const actions: string[] = []
    let done = new Set<string>()
    let serving = ''
    const endAt = Date.now() + this.#options.patienceMs * 5
    let rolledAt = Date.now()
    for (;;) {
      const last = await this.readStatus()
      if (last.isHealthy || Date.now() > endAt) return { actions, last }
      const [now = ''] = last.text.split('. ')
      if (now !== serving) done = new Set()
      serving = now
      const next = last.advice
        .map(line =>
          actionsFor(line, this.hosts, this.operatorHost, last.text).filter(
            ({ name }) => !done.has(name),
          ),
        )
        .find(found => found.length > 0)
      for (const { name, run } of next ?? []) {
        done.add(name)
        actions.push(name)
        await run()
      }
      if (next !== undefined) continue
      const waitsForSegment = last.advice.some(line => /copies everything|-rollEdits/.test(line))
      if (waitsForSegment && Date.now() > rolledAt + ROLL_EVERY_MS) {
        rolledAt = Date.now()
        await this.hosts.rollEdits()
      }
      await sleep(POLL_EVERY_MS)
    }
  }

  /**
   * Waits until `baton history` shows that nn1 became active, and returns the number of entries in
   * the history. The test later uses that number to tell new entries from old ones. It cannot use
   * their timestamps, because those are rounded to seconds.
   */
  async #countChanges(): Promise<number> {
    const count = async (): Promise<number | false> => {
      const { stdout } = await this.operatorHost.baton(`${WHOLE_HISTORY} --json`)
      const { changes } = JSON.parse(stdout)
      return changes[0]?.to === 'nn1' && changes.length
    }
    const options = { withinMs: this.#options.patienceMs, everyMs: POLL_EVERY_MS }
    return until('the history says that nn1 became active', count, options)
  }

  /**
   * Returns the entries of `baton history` that follow the first `oldCount` entries, the oldest
   * first. A controller records a change only after it has made it. So this method waits until the
   * expected entries have appeared.
   */
  async #newChanges(oldCount: number, expected: Says): Promise<readonly string[]> {
    const endAt = Date.now() + this.#options.patienceMs
    for (;;) {
      const { stdout } = await this.operatorHost.baton(WHOLE_HISTORY)
      const all = stdout
        .split('\n')
        // The rows without a number are the heading and the automatic actions.
        .filter(row => /^\d/.test(row))
        .reverse()
        .slice(oldCount)
        .map(row => row.split(/ {2,}/))
        .map(([, , moved, noneFor, why]) =>
          this.hosts.named(`${moved}, none for ${noneFor}: ${why}`),
        )
      const history = withoutRest(all, expected.history)
      if (isAsExpected({ ...expected, history }, expected) || Date.now() > endAt) return history
      await sleep(POLL_EVERY_MS)
    }
  }

  /**
   * Runs one `do` line of `situations.txt`. A line of the form `HOST: …` is an action on that host.
   * Any other line concerns the whole cluster, or is a `baton` command for the operator's host.
   */
  async #do(step: string): Promise<void> {
    if (step === 'the network fails') return this.hosts.setNetworkDown(true)
    if (step === 'roll the edit log') return this.#rollEverywhere()
    const [, heading] = /^follow "(.*)" in the manual$/.exec(step) ?? []
    if (heading !== undefined) {
      await followManual(this.hosts, heading)
      return this.#untilHealthy()
    }
    if (step === 'add nn3 without restarting the controllers') {
      this.hosts.listNameNodes(3)
      await this.hosts.host('host3').startAndWait('namenode')
      await this.hosts.host('host3').startAndWait('baton-zkfc')
      const watches = async (): Promise<boolean> =>
        (await this.#readJson()).nameNodes[2]?.controller?.report?.role === 'standby'
      return void (await until(step, watches, { everyMs: POLL_EVERY_MS }))
    }
    if (step === 'the lock expires') {
      const isFree = async (): Promise<boolean> =>
        (await this.#readJson()).nameNodes.every(({ controller }) => controller?.lock === null)
      return void (await until(step, isFree, { everyMs: POLL_EVERY_MS }))
    }
    const [, where, what = ''] = /^(host\d|each host): (.*)$/.exec(step) ?? []
    if (where === undefined) {
      const { exitCode, text } = await this.operatorHost.baton(this.hosts.real(step.slice(6)), 'Y')
      if (exitCode !== 0) throw new Error(`${step}: ${exitCode}\n${text}`)
      return
    }
    const hosts = where === 'each host' ? this.hosts.all : [this.hosts.host(where)]
    await Promise.all(hosts.map(host => doAt(host, this.hosts.real(what))))
  }

  /** Waits until `baton status` has no advice, and follows none. */
  async #untilHealthy(): Promise<void> {
    const isHealthy = async (): Promise<boolean> => (await this.readStatus()).isHealthy
    await until('baton status has no advice', isHealthy, { everyMs: POLL_EVERY_MS })
  }

  /** Rolls the edit log, and waits until every JournalNode has the new segment. */
  async #rollEverywhere(): Promise<void> {
    await this.hosts.rollEdits()
    const isInSync = async (): Promise<boolean> =>
      (await this.#readJson()).journalNodes.every(
        ({ faults, isBehind }) => isBehind === false && !faults.includes('restarted'),
      )
    await until('every JournalNode has the new segment', isInSync, { everyMs: POLL_EVERY_MS })
  }
}

/** Drops the lines that an expected last line `…` stands for, except the first of them. */
function withoutRest(found: readonly string[], expected: readonly string[]): readonly string[] {
  return expected.at(-1) === '…' ? found.slice(0, expected.length) : found
}

const SIGNALS = { kill: 'SIGKILL', hang: 'SIGSTOP' } as const

async function doAt(host: Host, what: string): Promise<void> {
  const [, key, value] = /^([\w.-]+) = (.*)$/.exec(what) ?? []
  if (key !== undefined) return host.set(key, value)
  if (what === 'no power') return host.cutPower()
  if (what === 'lose the data of baton-server') return host.loseCoordinationData()
  if (what === 'start the DataNodes') return host.cluster.startDataNodes()
  if (what === 'block the DataNodes') return void (host.blocksDataNodes = true)
  if (what === 'lead the ensemble') return host.leadEnsemble()
  const [, editCount] = /^write (\d+) edits$/.exec(what) ?? []
  if (editCount !== undefined) return host.writeEdits(Number(editCount))
  if (what === 'move the NameNode') return host.moveNameNode()
  if (what === 'lose myid') return loseMyId(host)
  if (what === 'overload') return overload(host)
  if (what === 'give the journal to another cluster') return giveJournalToOtherCluster(host)
  if (what === 'the operator is hdfs') {
    return void (host.operatorEnvironment = { HADOOP_USER_NAME: 'hdfs' })
  }
  if (what === 'systemd restarts the NameNode') {
    await host.signal('namenode', 'SIGKILL')
    return host.setRestartingUnit({ daemon: 'namenode', name: 'hadoop-hdfs-namenode', journal: '' })
  }
  const [, fullDaemon] = /^fill the disk of (.*)$/.exec(what) ?? []
  if (fullDaemon !== undefined) return fillDisk(host, host.daemon(fullDaemon))
  if (what === 'safe mode') return host.setSafeMode(true)
  if (what === 'the NameNode gives up') return host.untilNameNodeEnds()
  const [verb = '', ...names] = what.split(/,? /)
  // The controller is killed first. Otherwise it might still record the death of its NameNode.
  const daemons =
    names.join() === 'all' ? DAEMONS.toReversed() : names.map(name => host.daemon(name))
  for (const daemon of daemons) {
    if (verb === 'start') await host.start(daemon)
    else if (verb === 'restart' && daemon === 'namenode') await host.restartNameNode()
    else if (verb === 'restart') await host.restart(daemon)
    else if (verb === 'kill' || verb === 'hang') await host.signal(daemon, SIGNALS[verb])
    else throw new Error(`nobody knows how to "${what}"`)
  }
}
