/** A fake host with Hadoop's and Baton's commands. `simulated-hdfs.ts` joins several of them. */
import { dirname } from 'node:path'
import type { Attributes, HostProcess, Ran, RunOptions } from '@baton/host/access/host-reader'
import type { SimulatedHdfs } from './simulated-hdfs.ts'
import { HDFS_USER, said, StepHost } from './step-host.ts'

export const CONF = '/etc/hadoop/conf'
export const HDFS = '/opt/hadoop/bin/hdfs'
export const NAME = '/data/name'
export const DATA = '/data/blocks'
export const JOURNAL = '/var/lib/hadoop/journal'
/** This file has the txid up to which a name directory has all edits. */
export const IMAGE = `${NAME}/current/fsimage`
export const ZNODE = '/hadoop-ha/ns'
/** The site files have this line after the conversion. */
export const HA_LINE = '<name>dfs.nameservices</name>\n'

const CLASSES = {
  namenode: 'org.apache.hadoop.hdfs.server.namenode.NameNode',
  datanode: 'org.apache.hadoop.hdfs.server.datanode.DataNode',
  secondarynamenode: 'org.apache.hadoop.hdfs.server.namenode.SecondaryNameNode',
}

export interface Process extends HostProcess {
  /** Such as `namenode` or `zkfc`. */
  readonly kind: string
  readonly attributes: Attributes
  /** True if the process has read the site files for two NameNodes. */
  readonly isHa: boolean
  txid: number
  isActive?: boolean
  isInSafeMode?: boolean
}

export class HadoopHost extends StepHost {
  declare running: Process[]
  declare name: string
  declare cluster: SimulatedHdfs
  /** A variable that hadoop-env.sh sets for a NameNode, as NAME=VALUE. */
  exported = ''

  daemon(kind: string): Process | undefined {
    return this.running.find(one => one.kind === kind)
  }

  /** hadoop-env.sh is a list of flags here. With the word `broken`, the script fails. */
  #javaFor(kind: string, env: RunOptions['env'] = {}): readonly string[] | undefined {
    const script = this.text(`${env['HADOOP_CONF_DIR'] ?? CONF}/hadoop-env.sh`) ?? ''
    if (script.includes('broken') || !this.permits(HDFS, 1, HDFS_USER)) return undefined
    const flags = `${script} ${env[`HDFS_${kind.toUpperCase()}_OPTS`] ?? ''}`.match(/-[DX]\S+/g)
    return ['/usr/bin/java', `-Dproc_${kind}`, ...(flags ?? []), CLASSES[kind]]
  }

  override spawn(command: readonly string[], more: Partial<Process> = {}): Process | undefined {
    const kind = command.at(-1)
    const env = { ...more.env, HADOOP_CONF_DIR: CONF, HADOOP_HOME: '/opt/hadoop' }
    const args = command[0] === HDFS ? this.#javaFor(kind, env) : command
    const site = this.text(`${CONF}/hdfs-site.xml`) ?? ''
    const isHa = site.includes(HA_LINE)
    const lacksData = !this.has(IMAGE) || (isHa && !this.cluster.isJournalFormatted())
    const refuses = { namenode: lacksData, secondarynamenode: isHa }[kind]
    if (!args || refuses || site.includes(`breaks the ${kind}`)) return undefined
    if (kind === 'server') this.makeDirectory('/var/lib/baton-server/version-2')
    if (kind === 'zkfc') this.makeDirectory('/var/lib/baton-zkfc')
    const unit = more.cgroup?.split('/').at(-1)
    const umask = (unit && this.value(unit, 'UMask')) ?? '0022'
    const txid = Number(this.text(IMAGE))
    const started = { kind, isHa, txid, attributes: { umask }, startedAtMs: this.nowMs }
    return super.spawn(args, { ...started, ...more, env })
  }

  override async attributes(pid: number) {
    return this.running.find(one => one.pid === pid)?.attributes ?? {}
  }

  override async list(directory: string) {
    return directory.startsWith('/proc/') ? ['7', '8'] : super.list(directory)
  }

  override async readLink(path: string) {
    if (!path.endsWith('/fd/7')) return super.readLink(path)
    const { kind } = this.running.find(({ pid }) => path === `/proc/${pid}/fd/7`) ?? {}
    return `${this.real(kind === 'namenode' ? NAME : DATA)}/in_use.lock`
  }

  override async run(command: readonly string[], options: RunOptions = {}): Promise<Ran> {
    const at = command.findIndex(word => word === HDFS || word === 'baton')
    const isProbe = /^(?:getent|systemd-run)$/.test(command[0]) || at === command.length - 1
    if (at < 0 || isProbe) return super.run(command, options)
    const words = command.slice(at + 1)
    const result = command[at] === HDFS ? this.#hdfs(command, words, options) : this.#baton(words)
    return said(typeof result === 'string' ? result : '', result === false ? 1 : 0)
  }

  #hdfs(command: readonly string[], words: readonly string[], { env, attributes }: RunOptions) {
    const [first, second] = words
    if (first === 'dfsadmin') return this.cluster.dfsadmin(words.slice(words.indexOf('-fs') + 1))
    const java = this.#javaFor(first, env)
    if (java === undefined) return false
    if (first === 'version') return 'Hadoop 3.4.3\n'
    if (first === '--daemon') {
      // Only a login gets the umask and the limits of its account.
      const given = attributes ?? { umask: command[0] === 'runuser' ? '0027' : '0022' }
      return this.spawn([HDFS, words.at(-1)], { env, attributes: given }) !== undefined
    }
    const exported = first === 'namenode' ? this.exported : ''
    if (command.some(word => word.includes('BASH_ENV')))
      return ['', 'BATON_STAND_IN', ...java.slice(1), 'BATON_STAND_IN', exported].join('\0')
    if (second === '-bootstrapStandby') return this.format(this.cluster.active()?.txid)
    return second === '-help' || this.cluster.shareEdits(this, words.includes('-force'))
  }

  format(txid: number | undefined): boolean {
    if (txid === undefined || this.has(dirname(IMAGE))) return false
    for (const path of [`${NAME}/current/VERSION`, IMAGE])
      this.create(path, path === IMAGE ? `${txid}` : '', 0o600, HDFS_USER)
    return true
  }

  #baton(words: readonly string[]): string | boolean {
    return words[0] === 'init' ? this.#merge(words) : this.cluster.baton(words)
  }

  /** Writes what `baton init --like` writes. The folder has the lines that each file gains. */
  #merge(words: readonly string[]): boolean {
    const [own, folder, out] = ['--conf', '--like', '--out'].map(
      option => words[words.indexOf(option) + 1],
    )
    for (const path of this.below(`${folder}/added`).slice(1)) {
      const name = path.slice(`${folder}/added/`.length)
      const { mode } = this.rights.get(this.real(`${own}/${name}`)) ?? this.rights.get(path)
      this.create(
        `${out}/conf/${name}`,
        (this.text(`${own}/${name}`) ?? '') + this.text(path),
        mode,
      )
    }
    if (!this.has(`${own}/hdfs-site.xml`)) this.create(`${out}/was-blank`, '')
    return this.copyTree(`${folder}/merged`, out)
  }
}
