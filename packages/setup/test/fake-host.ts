/**
 * A host in memory, with as much of systemd as the operations use. Time passes only in `sleep`. All
 * state is plain data in public fields, so that a test can copy a host.
 */
import { dirname } from 'node:path'
import type {
  Account,
  Attributes,
  HostProcess,
  Ran,
  RunOptions,
} from '@baton/host/access/host-reader'
import type { Host } from '../src/operations/host.ts'
import { WITHOUT_DEPENDENTS } from '../src/operations/unit-writing.ts'

export const MAIN_CLASSES = {
  journalnode: 'org.apache.hadoop.hdfs.qjournal.server.JournalNode',
  server: 'org.apache.zookeeper.server.quorum.QuorumPeerMain',
  namenode: 'org.apache.hadoop.hdfs.server.namenode.NameNode',
  zkfc: 'org.apache.hadoop.hdfs.tools.DFSZKFailoverController',
}
export const javaCommand = (part: string, flags: readonly string[] = []): string[] => [
  '/usr/bin/java',
  ...flags,
  MAIN_CLASSES[part],
  ...(part === 'server' ? ['/etc/zk/zoo.cfg'] : []),
]
const WANTS = '/etc/systemd/system/multi-user.target.wants'
const RUNTIME = '/run/systemd/system'
const GENERATED = '/run/systemd/generator.late'
const UNIT_DIRECTORIES = ['/etc/systemd/system', '/lib/systemd/system', GENERATED]
const SESSION = '/user.slice/session-1.scope'

function valuesIn(text: string, key: string): readonly string[] {
  if (!text.includes(`${key}=`)) return []
  const lines = text.split('\n').filter(line => line.startsWith(`${key}=`))
  return lines.map(line => line.slice(key.length + 1))
}

export class FakeHost implements Host {
  readonly name = 'host1'
  readonly files = new Map<string, string>()
  readonly directories = new Set(['/', '/run', '/run/systemd', RUNTIME, '/etc', '/var/lib', WANTS])
  readonly links = new Map<string, string>()
  readonly modifiedAtMs = new Map<string, number>()
  /** The owners and modes of the written files. Everything else belongs to the account 1000. */
  readonly rights = new Map<string, Account & { mode: number }>()
  running: HostProcess[] = []
  /** Each process gets these variables from its starter. */
  variables: Record<string, string> = { HADOOP_CONF_DIR: '/etc/hadoop' }
  /** The text of each started unit. It changes only with `daemon-reload`. */
  readonly loaded = new Map<string, string>()
  readonly restarts = new Map<string, number>()
  rescueCommand: readonly string[] | undefined
  nextPid = 100
  nowMs = 0
  /** A killed program runs no `finally`. */
  isKilled = false
  /** A program whose command line matches this exits at once. */
  crashes: RegExp | undefined
  /** This is called before each change, and may throw. */
  beforeChange: (what: string) => void = () => {}

  constructor() {
    for (const part of ['zkfc', 'journalnode', 'server'])
      this.addUnit(`baton-${part}.service`, ['node', '/usr/bin/baton', part])
    this.put('/usr/bin/java', '')
    this.put('/etc/hadoop/hdfs-site.xml', '<configuration/>')
  }

  put(path: string, text: string): void {
    this.files.set(path, text)
    for (let up = dirname(path); up !== '/'; up = dirname(up)) this.directories.add(up)
  }

  addUnit(name: string, command: readonly string[], lines = ''): void {
    this.put(`/lib/systemd/system/${name}`, `ExecStart=${command.join(' ')}\n${lines}`)
    if (this.loaded.has(name)) this.loaded.set(name, this.textOnDisk(name))
  }

  /** Adds the unit that systemd generates. With `su`, the daemon leaves it for a session. */
  addInitScript(name: string, command: readonly string[], how: 'runuser' | 'su'): void {
    const lines = [
      `SourcePath=/etc/init.d/${name.replace('.service', '')}`,
      'Type=forking\nGuessMainPID=no\nRemainAfterExit=yes',
      `ExecStart=${command.join(' ')}\nSwitchesUserWith=${how}`,
    ]
    this.put(`${GENERATED}/${name}`, lines.join('\n'))
  }

  spawn(args: readonly string[], more: Partial<HostProcess> = {}): HostProcess {
    const process = {
      ...{ pid: this.nextPid++, parentPid: 1, uid: 1000, gid: 1000, args, cwd: '/' },
      ...{ startedAtMs: 0, env: this.variables, cgroup: SESSION, ...more },
    }
    if (!this.crashes?.test(args.join(' '))) this.running.push(process)
    return process
  }

  /** Ends all processes, and starts the enabled units. */
  reboot(): void {
    this.running = []
    this.loaded.clear()
    for (const paths of [this.files, this.directories])
      for (const path of paths.keys()) if (path.startsWith(`${RUNTIME}/`)) paths.delete(path)
    this.rescueCommand = undefined
    for (const path of this.files.keys())
      if (dirname(path) === WANTS) this.systemctl('start', path.slice(WANTS.length + 1))
  }

  /** Does what the script of `ifKilled` does after the death of the program. */
  rescue(): void {
    if (this.rescueCommand === undefined) return
    const [pid, , pattern, unit, oldUnit] = this.rescueCommand.slice(3)
    this.rescueCommand = undefined
    const isThere = one => one.pid === Number(pid) || new RegExp(pattern).test(one.args.join(' '))
    if (this.running.some(isThere)) return
    this.systemctl('daemon-reload')
    if (oldUnit) this.stop(oldUnit, true)
    if (oldUnit) this.systemctl('start', oldUnit)
    if (!oldUnit || !this.isActive(oldUnit)) this.systemctl('start', unit)
  }

  async processes() {
    return [...this.running]
  }

  async readLink(path: string) {
    return this.links.get(path)
  }

  async linkOwner(_path: string) {
    return 0
  }

  async readBytes(path: string) {
    const text = await this.read(path)
    return text === undefined ? undefined : Buffer.from(text)
  }

  async attributes(_pid: number): Promise<Attributes> {
    return {}
  }

  async tryAttributes(_account: Account, attributes: Attributes) {
    return attributes
  }

  now() {
    return this.nowMs
  }

  async sleep(ms: number) {
    this.nowMs += ms
  }

  async read(path: string) {
    const [, pid] = /^\/proc\/(\d+)\/status$/.exec(path) ?? []
    return pid && this.running.some(one => one.pid === Number(pid))
      ? 'State:\tS'
      : this.files.get(path)
  }

  async list(directory: string) {
    const start = `${directory}/`
    return [...this.files.keys(), ...this.links.keys()]
      .filter(path => path.startsWith(start) && !path.includes('/', start.length))
      .map(path => path.slice(start.length))
  }

  async stat(path: string) {
    if (!this.files.has(path) && !this.directories.has(path)) return undefined
    const type = this.files.has(path) ? ('file' as const) : ('directory' as const)
    const modifiedAtMs = this.modifiedAtMs.get(path) ?? 0
    return { uid: 1000, gid: 1000, mode: 0o755, ...this.rights.get(path), type, modifiedAtMs }
  }

  async write({ path, text, mode, owner = { uid: 0, gid: 0 } }) {
    this.beforeChange(`write ${path}`)
    this.put(path, text)
    this.rights.set(path, { uid: owner.uid, gid: owner.gid, mode })
  }

  async remove(path: string) {
    this.beforeChange(`remove ${path}`)
    this.files.delete(path)
    const inside = [...this.files.keys(), ...this.directories].some(one =>
      one.startsWith(`${path}/`),
    )
    if (inside) return
    this.directories.delete(path)
    this.rights.delete(path)
  }

  ifKilled(command: readonly string[]) {
    this.rescueCommand = command
    return () => {
      if (!this.isKilled) this.rescueCommand = undefined
    }
  }

  async run(command: readonly string[], options: RunOptions = {}): Promise<Ran> {
    const [program, first, script = '', ...rest] = command
    const said = (stdout = '', code = 0): Ran => ({ code, stdout, stderr: '' })
    if (program === 'getent') return said('hadoop:x:1000')
    if (first === 'show') return said(this.show(command.at(-1)))
    if (script.includes('command -v')) return said('', this.files.has(rest[0]) ? 0 : 1)
    if (script.includes('visudo')) return said()
    this.beforeChange(command.join(' '))
    if (first === 'start' && this.fileOf(script) === undefined) return said('', 5)
    if (first === 'add-wants') this.systemctl('enable', rest[0])
    else if (first === 'stop' && rest.includes(WITHOUT_DEPENDENTS)) this.stop(script, true)
    else if (program === 'systemctl') this.systemctl(first, script)
    else if (program === 'rm') this.files.delete(command.at(-1))
    else if (script.startsWith('kill -s')) this.end(one => one.pid === Number(rest[1]))
    else if (script.includes('nohup')) this.spawn(rest.slice(3), { env: options.env })
    else throw new Error(`the fake host has no command ${command.join(' ')}`)
    return said()
  }

  systemctl(verb: string, unit = ''): void {
    if (verb === 'enable') this.put(`${WANTS}/${unit}`, '')
    if (verb === 'disable') this.files.delete(`${WANTS}/${unit}`)
    if (verb === 'daemon-reload')
      for (const name of this.loaded.keys()) this.loaded.set(name, this.textOnDisk(name))
    const stopped = verb === 'stop' || verb === 'restart' ? this.stop(unit) : []
    if (verb === 'start' || verb === 'restart')
      for (const name of [unit, ...stopped]) this.start(name, new Set())
  }

  isActive(unit: string): boolean {
    const remains = /^RemainAfterExit=yes(?![^]*^RemainAfterExit=no)/m
    return this.daemonOf(unit) !== undefined || remains.test(this.loaded.get(unit) ?? '')
  }

  /** Stops a unit and those that depend on it, and returns the ones that were active. */
  protected stop(unit: string, isAlone = false): readonly string[] {
    const keys = isAlone ? ['BindsTo'] : ['BindsTo', 'PartOf', 'Requires']
    const others = keys.flatMap(key => this.namersOf(unit, key))
    const stopped = others.filter(name => this.isActive(name)).flatMap(name => this.stop(name))
    const wasActive = this.isActive(unit)
    const daemon = this.daemonOf(unit)
    this.end(one => one === daemon || one.cgroup === `/system.slice/${unit}`)
    this.loaded.delete(unit)
    return wasActive ? [unit, ...stopped] : stopped
  }

  protected start(unit: string, seen: Set<string>): void {
    if (seen.has(unit) || this.fileOf(unit) === undefined) return
    seen.add(unit)
    for (const name of [...this.words(unit, 'Wants'), ...this.words(unit, 'Requires')])
      this.start(name, seen)
    const unless = this.value(unit, 'AssertPathIsSymbolicLink')?.slice(1)
    const command = this.value(unit, 'ExecStart')
      ?.replace('/usr/bin/env /', '/')
      .replace('/usr/bin/env ', 'node ')
    if (this.isActive(unit) || command === undefined || this.files.has(unless)) return
    const awaited = /\/proc\/(\d+)\//.exec(this.value(unit, 'ExecStartPre') ?? '')?.[1]
    if (this.running.some(({ pid }) => `${pid}` === awaited)) return
    this.loaded.set(unit, this.textOnDisk(unit))
    if (command === '-/bin/true') return
    const lines = this.files.get(this.value(unit, 'EnvironmentFile')) ?? ''
    const pairs = [...lines.matchAll(/^(\w+)="(.*)"$/gm)].map(match => match.slice(1))
    const env = { ...this.variables, ...Object.fromEntries(pairs) }
    const args = command
      .split(' ')
      .map(word => word.replace(/^\$\{(\w+)\}$/, (_, name) => env[name]))
    const leaves = this.value(unit, 'SwitchesUserWith') === 'su'
    this.spawn(args, {
      cgroup: leaves ? `/user.slice/${unit}.scope` : `/system.slice/${unit}`,
      env,
    })
    if (!this.daemonOf(unit)) this.restarts.set(unit, (this.restarts.get(unit) ?? 0) + 1)
  }

  protected end(isMeant: (process: HostProcess) => boolean): void {
    this.running = this.running.filter(one => !isMeant(one))
  }

  protected daemonOf(unit: string): HostProcess | undefined {
    const groups = [`/system.slice/${unit}`, `/user.slice/${unit}.scope`]
    return this.running.find(({ cgroup }) => groups.includes(cgroup))
  }

  protected fileOf(unit: string): string | undefined {
    return UNIT_DIRECTORIES.map(one => `${one}/${unit}`).find(path => this.files.has(path))
  }

  protected textOnDisk(unit: string): string {
    const dropIns = [`/etc/systemd/system/${unit}.d`, `${RUNTIME}/${unit}.d`]
      .filter(directory => this.directories.has(directory))
      .flatMap(one => [...this.files.keys()].filter(path => path.startsWith(`${one}/`)).sort())
    return [this.fileOf(unit), ...dropIns].map(path => this.files.get(path)).join('\n')
  }

  protected values(unit: string, key: string): readonly string[] {
    return valuesIn(this.textOf(unit), key)
  }

  protected textOf(unit: string): string {
    return (this.isActive(unit) && this.loaded.get(unit)) || this.textOnDisk(unit)
  }

  protected value(unit: string, key: string): string | undefined {
    return this.values(unit, key).at(-1)
  }

  protected words(unit: string, key: string): readonly string[] {
    return this.values(unit, key).flatMap(line => line.split(' '))
  }

  /** Lists the started units that name `unit` in a setting such as `Requires=`. */
  protected namersOf(unit: string, key: string): readonly string[] {
    return [...this.loaded]
      .filter(([name, text]) => text.includes(unit) && this.words(name, key).includes(unit))
      .map(([name]) => name)
  }

  protected show(unit: string): string {
    const [file, isEnabled] = [this.fileOf(unit), this.files.has(`${WANTS}/${unit}`)]
    const text = this.textOf(unit)
    const value = (key: string) => valuesIn(text, key).at(-1)
    const isKnown = value('GuessMainPID') !== 'no'
    const stop = value('ExecStop')
    return Object.entries({
      LoadState: file ? 'loaded' : 'not-found',
      FragmentPath: file ?? '',
      SourcePath: value('SourcePath') ?? '',
      ActiveState: this.isActive(unit) ? 'active' : 'inactive',
      UnitFileState: isEnabled ? 'enabled' : 'disabled',
      WantedBy: isEnabled ? 'multi-user.target' : '',
      MainPID: (isKnown && this.daemonOf(unit)?.pid) || 0,
      NRestarts: this.restarts.get(unit) ?? 0,
      Type: value('Type') ?? 'simple',
      Restart: value('Restart') ?? 'no',
      RestartKillSignal: 15,
      User: value('User') ?? '',
      Group: value('Group') ?? '',
      BindsTo: value('BindsTo') ?? '',
      Conflicts: value('Conflicts') ?? '',
      ExecStop: stop ? `{ path=${stop.split(' ')[0]} ; argv[]=${stop} ; }` : '',
      RequiredBy: [...valuesIn(text, 'RequiredBy'), ...this.namersOf(unit, 'Requires')].join(' '),
      BoundBy: this.namersOf(unit, 'BindsTo').join(' '),
      ConsistsOf: this.namersOf(unit, 'PartOf').join(' '),
    })
      .map(pair => pair.join('='))
      .join('\n')
  }
}
