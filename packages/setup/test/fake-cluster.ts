/** A healthy cluster of three hosts, of which the fake host is the first and has the standby. */
import { carryOut } from '../src/adopt/carry-out.ts'
import type { Cluster, Identity, Lock, Trial, View } from '../src/adopt/cluster.ts'
import { PARTS } from '../src/adopt/parts.ts'
import { planAdoption } from '../src/adopt/plan.ts'
import { surveyHost, type Request } from '../src/adopt/survey.ts'
import { recognize } from '../src/host/daemons.ts'
import { FakeHost, javaCommand } from './fake-host.ts'

export class FakeCluster implements Cluster {
  readonly host = new FakeHost()
  /** The fields that replace those of a healthy member or NameNode, by `nn1`, `jn2` or `zk3`. */
  readonly changes: Record<string, object> = {}
  tried: Partial<Trial> = {}
  locked: Lock | { failure: string } = { znodes: [] }
  /** The servers in `ha.zookeeper.quorum`, if they are not the ensemble of this host. */
  quorum: View['servers'] | undefined
  isInterrupted = false
  #txid = 0

  /** Starts the four Java daemons, by hand or in enabled units that do not restart them. */
  constructor(how: 'hand' | 'units' = 'hand', flags: readonly string[] = []) {
    for (const part of PARTS) {
      const unit = part === 'server' ? 'zookeeper.service' : `hadoop-hdfs-${part}.service`
      if (how === 'hand') this.host.spawn(javaCommand(part, flags))
      else {
        this.host.addUnit(unit, javaCommand(part, flags))
        for (const verb of ['enable', 'start']) this.host.systemctl(verb, unit)
      }
    }
  }

  /** Returns words such as `zkfc:baton:baton-zkfc.service`, in the order of the parts. */
  daemons(): string[] {
    const all = this.host.running.flatMap(one => recognize(one) ?? [])
    return PARTS.flatMap(part => all.filter(({ kind }) => kind === part)).map(
      ({ kind, software, process }) => `${kind}:${software}:${process.cgroup.split('/').at(-1)}`,
    )
  }

  async view({ part }: Identity): Promise<View> {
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
      ...{ isInSafeMode: false, isUpgrading: false, isUnsupervised: false },
      ...{ state: number === 1 ? 'standby' : 'active', ...(number === 1 && fault('namenode')) },
      controller: { isBaton: false, holdsLock: false, ...(number === 1 && fault('zkfc')) },
      ...this.changes[`nn${number}`],
    }))
    const servers = members('zk', 'server')
    const group =
      part === 'server'
        ? { nameNodes: [], members: servers }
        : { nameNodes, members: members('jn', 'journalnode') }
    return { groups: [group], servers: part === 'server' ? servers : (this.quorum ?? servers) }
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
    return planAdoption(await surveyHost({ host: this.host, cluster: this, profile: '' }, all), all)
  }

  /** Runs the whole command. Rejects if it refuses or fails. */
  async adopt(request: Partial<Request> = {}, afterPlan = () => {}): Promise<void> {
    const plan = await this.plan(request)
    if (plan.refusals.length > 0) throw new Error(`refused: ${plan.refusals[0].text}`)
    afterPlan()
    const isInterrupted = () => this.isInterrupted
    await carryOut(
      { host: this.host, cluster: this, accepted: [], waitMs: 60_000, say() {}, isInterrupted },
      plan,
    )
  }
}
