/** A healthy cluster of three hosts, of which the fake host is the first and has the standby. */
import type { Observation } from '@baton/diagnosis/spare'
import { recognize } from '@baton/host/daemons/daemons'
import { carryOut } from '../src/adopt/carry-out.ts'
import type { Cluster, Identity, Lock, Trial } from '../src/adopt/cluster.ts'
import { PARTS } from '../src/adopt/parts.ts'
import { planAdoption } from '../src/adopt/plan.ts'
import { recordPath } from '../src/adopt/records.ts'
import { surveyHost, type Request } from '../src/adopt/survey.ts'
import { FakeHost, javaCommand } from './fake-host.ts'
import { observed } from './observed.ts'
import RECORDS_OF_070 from './records-of-0.7.0.json' with { type: 'json' }
import { asPiped } from '../../runtime/test/as-piped.ts'

/** `runuser` and `su` are init scripts that switch to the daemon's account with that program. */
export type Layout = 'hand' | 'units' | 'runuser' | 'su'

export const siteUnitOf = (part: string): string =>
  part === 'server' ? 'zookeeper.service' : `hadoop-hdfs-${part}.service`

export class FakeCluster implements Cluster {
  readonly host = new FakeHost()
  /** The fields that replace those of a healthy member or NameNode, by `nn1`, `jn2` or `zk3`. */
  readonly changes: Record<string, object> = {}
  tried: Partial<Trial> = {}
  locked: Lock | { failure: string } = { znodes: [] }
  /** The servers in `ha.zookeeper.quorum`, if they are not the ensemble of this host. */
  quorum: readonly object[] | undefined
  isInterrupted = false
  #txid = 0

  /** Starts the four Java daemons, by hand or in enabled units that do not restart them. */
  constructor(how: Layout = 'hand', flags: readonly string[] = []) {
    const { host } = this
    host.variables = { ...host.variables, HADOOP_LIBEXEC_DIR: '/opt/hadoop/libexec' }
    host.put('/opt/hadoop/libexec/hadoop-functions.sh', '')
    host.put('/etc/sudoers.d/README', '')
    host.put('/etc/zk/zoo.cfg', '')
    host.directories.add('/var').add('/etc/systemd').add('/etc/systemd/system')
    for (const part of PARTS) {
      const [unit, command] = [siteUnitOf(part), javaCommand(part, flags)]
      if (how === 'hand') host.spawn(command)
      else if (how === 'units') host.addUnit(unit, command)
      else host.addInitScript(unit, command, how)
      if (how !== 'hand') for (const verb of ['enable', 'start']) host.systemctl(verb, unit)
    }
  }

  /** Returns a healthy cluster whose host is in the state that this one has now. */
  copy(): FakeCluster {
    const copy = new FakeCluster()
    for (const [name, value] of Object.entries(this.host)) {
      if (typeof value === 'function') continue
      const isCollection = [Map, Set].some(type => value instanceof type)
      copy.host[name] = isCollection ? new value.constructor(value) : value
    }
    copy.host.running = [...this.host.running]
    return copy
  }

  /** Installs what release 0.7.0 has written on such a host, and reboots. */
  adoptAsRelease070(how: 'units' | 'runuser', parts: readonly string[] = PARTS): this {
    const { host } = this
    const { units, runuser } = RECORDS_OF_070
    const records = { ...units, ...(how === 'runuser' && runuser) }
    for (const record of parts.map(part => records[part])) {
      host.put(recordPath(record.part), JSON.stringify(record))
      for (const { path, text } of record.files) host.put(path, text)
      host.systemctl('enable', record.unit)
    }
    host.reboot()
    return this
  }

  /** Returns words such as `zkfc:baton:baton-zkfc.service`, in the order of the parts. */
  daemons(): string[] {
    const all = this.host.running.flatMap(one => recognize(one) ?? [])
    return PARTS.flatMap(part => all.filter(({ kind }) => kind === part)).map(
      ({ kind, software, process }) => `${kind}:${software}:${process.cgroup.split('/').at(-1)}`,
    )
  }

  async view({ part }: Identity): Promise<Observation> {
    const fault = (kind: string) =>
      this.daemons().some(one => one.startsWith(kind)) ? {} : { fault: 'is down' }
    const members = (name: string, kind: string) =>
      [1, 2, 3].map(number => ({
        ...{ address: `host${number}:1`, isHere: number === 1, isBaton: false, isVoter: true },
        ...{ lastTxid: this.#txid, ...(number === 1 && fault(kind)) },
        ...this.changes[name + number],
      }))
    const nameNodes = [1, 2].map(number => ({
      ...{ id: `nn${number}`, address: `host${number}:1`, isHere: number === 1 },
      ...{ state: number === 1 ? 'standby' : 'active', ...(number === 1 && fault('namenode')) },
      controller: { isBaton: false, holdsLock: false, ...(number === 1 && fault('zkfc')) },
      ...this.changes[`nn${number}`],
    }))
    const servers = members('zk', 'server')
    const nameservice =
      part === 'server'
        ? { nameNodes: [], server: servers }
        : { nameNodes, journalnode: members('jn', 'journalnode'), server: this.quorum ?? servers }
    return { nameservices: [observed(nameservice)], otherJournals: [] }
  }

  trial = async () => ({
    problems: [],
    directories: [],
    narrowPorts: [],
    hadoopFencing: [],
    ...this.tried,
  })
  rollEdits = async () => (this.#txid += 2)
  lock = async () => this.locked

  async plan(request: Partial<Request> = {}) {
    const all = {
      parts: PARTS,
      isAll: !request.parts,
      isUndo: false,
      isDryRun: false,
      accepted: [],
      ...request,
    }
    return asPiped(
      planAdoption(await surveyHost({ host: this.host, cluster: this, profile: '' }, all), all),
    )
  }

  /** Runs the whole command. Rejects if it refuses or fails. */
  async adopt(request: Partial<Request> = {}, afterPlan = () => {}): Promise<void> {
    const plan = await this.plan(request)
    if (plan.refusals.length > 0) throw new Error(`refused: ${plan.refusals[0].text}`)
    afterPlan()
    const isInterrupted = () => this.isInterrupted
    await carryOut(
      {
        host: this.host,
        cluster: this,
        profile: '',
        accepted: [],
        waitMs: 60_000,
        say() {},
        isInterrupted,
      },
      plan,
    )
  }
}
