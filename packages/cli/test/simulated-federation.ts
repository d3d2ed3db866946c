/** Nameservices that all call their NameNodes nn1 and nn2, and share both quorums. */
import { Configuration } from '@baton/hadoop'
import { JournalEpochs } from '@baton/journal'
import { ReferenceNameNode } from '@baton/reference-namenode'
import { Zkfc } from '@baton/zkfc/daemon'
import { RPC_PORT } from '../../../test/simulated/worlds/controllers/cluster-conf.ts'
import { localProcesses, orEnd } from '../../../test/simulated/worlds/controllers/programs.ts'
import { nameNodeOptions } from '../../../test/simulated/worlds/spare/daemons.ts'
import { siteEntries, USUAL_LAYOUT } from '../../../test/simulated/worlds/spare/layout.ts'
import { Site } from '../../../test/simulated/worlds/spare/site.ts'
import { runAt } from './simulated-site.ts'

export const IDS = ['nn1', 'nn2']
const SHARED = { ...USUAL_LAYOUT, nameNodes: [], entries: [] }
const CONF = '/conf'

export class Federation extends Site {
  readonly names: readonly string[]
  readonly #processes = new Map()

  constructor(seed: number, names: readonly string[]) {
    super(seed, SHARED)
    this.names = names
  }

  hostOf(name: string, id: string): string {
    return `m${2 * this.names.indexOf(name) + IDS.indexOf(id) + 1}`
  }

  get entries() {
    const ofNameservice = name => [
      [`dfs.ha.namenodes.${name}`, IDS.join()],
      [`dfs.namenode.shared.edits.dir.${name}`, `qjournal://h1:8485;h2:8485;h3:8485/${name}`],
      ...IDS.flatMap(id => [
        [`dfs.namenode.rpc-address.${name}.${id}`, `${this.hostOf(name, id)}:${RPC_PORT}`],
        [`dfs.namenode.http-address.${name}.${id}`, `${this.hostOf(name, id)}:9870`],
      ]),
    ]
    return [
      ...siteEntries(SHARED).filter(([key]) => !/nameservices|namenodes|shared\.edits/.test(key)),
      ['dfs.nameservices', this.names.join()],
      ...this.names.flatMap(ofNameservice),
    ]
  }

  /** Afterwards, each nn1 is active. */
  override async boot(): Promise<this> {
    for (const seat of SHARED.journalNodes)
      for (const part of ['journalnode', 'server']) this.start(seat, part)
    await this.until(() => this.areAllServing())
    for (const name of this.names) {
      const first = this.hostOf(name, 'nn1')
      await this.baton(first, `zkfc -D dfs.nameservice.id=${name} -formatZK`)
      await this.run(first, runtime =>
        ReferenceNameNode.format(this.#options(name, 'nn1', runtime)),
      )
      for (const id of IDS) {
        this.sim.host(this.hostOf(name, id)).onExec(() => ({ exitCode: 1, stdout: '', stderr: '' }))
        await this.startNameNode(name, id)
        this.#startController(name, id)
        await this.until(() => this.write(first))
      }
    }
    await this.sim.runFor(3_000)
    return this
  }

  /** Runs the program with the files of the whole federation, and agrees to every question. */
  baton(host: string, line: string) {
    const properties = this.entries.map(
      ([key, value]) => `<property><name>${key}</name><value>${value}</value></property>`,
    )
    const xml = `<configuration>${properties.join('')}</configuration>`
    this.sim.host(host).disk.put(`${CONF}/hdfs-site.xml`, Buffer.from(xml))
    return runAt(this, host, line.split(' '), { env: { HADOOP_CONF_DIR: CONF }, stdin: ['Y'] })
  }

  end(name: string, id: string, part: 'namenode' | 'zkfc'): void {
    this.#processes.get(`${this.hostOf(name, id)}/${part}`).kill()
  }

  async startNameNode(name: string, id: string): Promise<void> {
    const host = this.hostOf(name, id)
    this.#spawn(host, 'namenode', async (runtime, self) => {
      this.nameNodes.set(host, { process: self })
      self.onExit(() => [this.nameNodes, this.runningNameNodes].forEach(all => all.delete(host)))
      const node = await ReferenceNameNode.start(this.#options(name, id, runtime))
      this.runningNameNodes.set(host, node)
      self.exit((await node.whenEnded).exitCode)
    })
    await this.sim.runUntil(() => this.runningNameNodes.has(host))
  }

  #startController(name: string, id: string): void {
    const host = this.hostOf(name, id)
    const { sim, nameNodes, runningNameNodes } = this
    const world = { sim, nameNodes, runningNameNodes, observe() {}, activeNameNodes: () => [] }
    this.#spawn(host, 'zkfc', async (runtime, self) => {
      const zkfc = new Zkfc({
        runtime,
        conf: Configuration.fromEntries(this.entries),
        identity: { nameserviceId: name, namenodeId: id },
        localProcesses: localProcesses(world, host),
        listeners: [],
        stateDirectory: '/state',
        user: 'hdfs',
        openJournal: conf => JournalEpochs.open(conf, name, runtime.network),
      })
      await zkfc.start()
      self.exit((await zkfc.whenEnded).exitCode)
    })
  }

  #options(name: string, id: string, runtime) {
    return { ...nameNodeOptions(id, runtime, this.entries), nameserviceId: name }
  }

  #spawn(host: string, part: string, main): void {
    const process = this.sim
      .host(host)
      .spawn(part, (runtime, self) => orEnd(self, () => main(runtime, self)))
    this.#processes.set(`${host}/${part}`, process)
  }
}
