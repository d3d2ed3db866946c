/** A fake host with links, rights, and the shell commands that the steps of `baton init` run. */
import { dirname } from 'node:path'
import type { Account, Ran, RunOptions } from '@baton/host/access/host-reader'
import { requireNone } from '@baton/host/access/obstacle'
import { writeProblem } from '../src/operations/account-files.ts'
import { FakeHost } from './fake-host.ts'

const ROOT = { uid: 0, gid: 0 }
export const HDFS_USER = { uid: 1000, gid: 1000 }
const WANTS = '/etc/systemd/system/multi-user.target.wants'
const ACCOUNTS = ['root:x:0:0::/root:/bin/sh', 'baton:x:900:900::/:/bin/false']

/** Returns the output of a command, or false if the command fails. */
type Command = (
  host: StepHost,
  words: readonly string[],
  options: RunOptions,
) => string | boolean | void

export const said = (stdout = '', code = 0): Ran => ({ code, stdout, stderr: '' })
const isBelow = (path: string, top: string): boolean =>
  path.startsWith(top) && (path.length === top.length || path[top.length] === '/')
const after = (words: readonly string[], option: string) => words[words.indexOf(option) + 1]

export class StepHost extends FakeHost {
  readonly linkOwners = new Map<string, number>()
  login = 'hdfs:x:1000:1000::/home/hdfs:/bin/bash'
  sshdSettings = 'forcecommand none\n'
  freeMb = 1000
  bootCount = 0

  constructor() {
    super()
    for (const path of [...this.directories, ...this.files.keys()])
      this.rights.set(path, { ...ROOT, mode: 0o755 })
    this.create('/dev/null', '', 0o666)
    this.makeDirectory('/tmp', 0o777)
  }

  /** Resolves the symbolic links of a path, whose targets are absolute. */
  real(path: string): string {
    for (const [link, target] of this.links)
      if (isBelow(path, link)) return this.real(target + path.slice(link.length))
    return path
  }

  text(path: string): string | undefined {
    return this.files.get(this.real(path))
  }

  has(path: string): boolean {
    return this.rights.has(this.real(path))
  }

  makeDirectory(path: string, mode = 0o755, { uid, gid }: Account = ROOT, ofParents = ROOT): void {
    const real = this.real(path)
    if (this.rights.has(real)) return
    this.makeDirectory(dirname(real), 0o755, ofParents, ofParents)
    this.directories.add(real)
    this.rights.set(real, { uid, gid, mode })
  }

  create(path: string, text: string, mode = 0o644, { uid, gid }: Account = ROOT): void {
    const real = this.real(path)
    this.makeDirectory(dirname(real))
    this.files.set(real, text)
    this.rights.set(real, { uid, gid, mode })
    this.modifiedAtMs.set(real, this.nowMs)
  }

  link(path: string, target: string, owner = ROOT): void {
    this.delete(path)
    this.makeDirectory(dirname(path))
    this.links.set(path, target)
    this.linkOwners.set(path, owner.uid)
  }

  below(top: string): readonly string[] {
    const real = this.real(top)
    return [...this.rights.keys()].filter(path => isBelow(path, real))
  }

  /** Does what `rm -rf` does. */
  delete(top: string): void {
    if (this.links.delete(top)) return
    for (const path of this.below(top)) {
      for (const all of [this.files, this.directories, this.rights, this.modifiedAtMs])
        all.delete(path)
    }
  }

  /** Does what `cp -a` does. Returns false if the source is missing. */
  copyTree(from: string, to: string): boolean {
    const [source, target] = [this.real(from), this.real(to)]
    if (!this.has(source)) return false
    for (const path of this.below(source)) {
      const [copy, rights] = [target + path.slice(source.length), this.rights.get(path)]
      if (!this.files.has(path)) this.makeDirectory(copy, rights.mode, rights)
      else this.create(copy, this.files.get(path), rights.mode, rights)
      this.modifiedAtMs.set(copy, this.modifiedAtMs.get(path) ?? 0)
    }
    return true
  }

  /** `bit` is 4 for reading, and 2 for writing. */
  permits(path: string, bit: number, { uid }: Account = ROOT): boolean {
    const rights = this.rights.get(this.real(path))
    if (rights === undefined) return false
    return uid === 0 || (rights.mode & (rights.uid === uid ? bit << 6 : bit)) !== 0
  }

  override reboot(): void {
    this.bootCount++
    super.reboot()
  }

  override async read(path: string, as?: Account) {
    if (path.endsWith('/boot_id')) return `boot${this.bootCount}\n`
    if (path.startsWith('/proc/')) return super.read(path)
    return this.permits(path, 4, as) ? this.text(path) : undefined
  }

  override async list(directory: string) {
    const start = `${this.real(directory)}/`
    const names: string[] = []
    for (const all of this.directories.has(start.slice(0, -1)) ? [this.rights, this.links] : []) {
      for (const path of all.keys())
        if (path.startsWith(start) && !path.includes('/', start.length))
          names.push(path.slice(start.length))
    }
    return names
  }

  override async stat(path: string) {
    const found = await super.stat(this.real(path))
    return this.real(path) === '/dev/null' ? { ...found, type: 'other' } : found
  }

  override async linkOwner(path: string) {
    return this.linkOwners.get(path)
  }

  override async write({ path, text, mode, owner = ROOT }) {
    requireNone([await writeProblem(this, path)])
    this.create(path, Buffer.from(text).toString(), mode, owner)
  }

  override async remove(path: string) {
    if (!this.directories.has(path) || this.below(path).length === 1) this.delete(path)
  }

  override async run(command: readonly string[], options: RunOptions = {}): Promise<Ran> {
    const [program, ...words] = command
    const isScript = /^(?:\/bin\/)?(?:ba)?sh$/.test(program)
    const own = isScript
      ? SCRIPTS.find(([part]) => words[1].includes(part))?.[1]
      : COMMANDS[program]
    const result = own?.(this, isScript ? words.slice(2) : words, options)
    if (own === undefined) return super.run(command, options)
    return said(typeof result === 'string' ? result : '', result === false ? 1 : 0)
  }

  protected override show(unit: string): string {
    const start = this.value(unit, 'ExecStart') ?? ''
    return [
      `ExecStart={ path=${start.split(' ')[0]} ; argv[]=${start} ; }`,
      `CanStart=${this.value(unit, 'RefuseManualStart') === 'yes' ? 'no' : 'yes'}`,
      super.show(unit),
    ].join('\n')
  }

  /** Returns false if systemd refuses. */
  tellSystemd([verb, ...rest]: readonly string[]): string | boolean {
    const name = rest.findLast(word => !word.startsWith('-')) ?? ''
    const unit = name.endsWith('.service') ? name : `${name}.service`
    const isMasked = this.links.get(`/etc/systemd/system/${unit}`) === '/dev/null'
    if (verb === '-q') return this.isActive(unit)
    if (verb === 'show') return isMasked ? 'LoadState=masked' : this.show(unit)
    const isUsable = !isMasked && this.fileOf(unit) !== undefined
    if (!isUsable && !['daemon-reload', 'disable'].includes(verb)) return false
    if (verb === 'add-wants') this.create(`/etc/systemd/system/${rest[0]}.wants/${unit}`, '')
    else if (verb === 'enable')
      for (const one of [unit, ...this.words(unit, 'Also')]) this.create(`${WANTS}/${one}`, '')
    else if (verb === 'disable') this.delete(`${WANTS}/${unit}`)
    else this.systemctl(verb, unit)
    if (rest[0] === '--now') this.systemctl(verb === 'enable' ? 'start' : 'stop', unit)
    return true
  }
}

const COMMANDS: Record<string, Command> = {
  systemctl: (host, words) => host.tellSystemd(words),
  'systemd-run': (host, words) => host.permits(words.at(-2), 1, HDFS_USER),
  getent: (host, [, key]) =>
    [...ACCOUNTS, host.login].find(line => [0, 2].some(at => line.split(':')[at] === key)) ?? false,
  sshd: host => host.sshdSettings,
  date: host => `${host.nowMs}\n`,
  df: host => `Avail\n${host.freeMb}\n`,
  du: () => '10\tcurrent\n',
  sync: () => true,
  readlink: (host, [, path]) => `${host.real(path)}\n`,
  cmp: (host, [, one, other]) => host.text(one) === host.text(other),
  test: (host, [option, path], { as }) => host.permits(path, option === '-w' ? 2 : 4, as),
  rm: (host, [, path]) => host.delete(path.replace(/\/$/, '')),
  chmod(host, [mode, path]) {
    host.rights.set(path, { ...host.rights.get(path), mode: Number.parseInt(mode, 8) })
  },
  mktemp(host) {
    const path = `/tmp/${host.nowMs}`
    host.makeDirectory(path, 0o700)
    return `${path}\n`
  },
  mkdir(host, words, { as = ROOT }) {
    const path = words.at(-1)
    if (host.has(path)) return words.includes('-p')
    let parent = dirname(path)
    while (!host.has(parent)) parent = dirname(parent)
    if (!host.permits(parent, 2, as)) return false
    const mode = words.includes('-m') ? Number.parseInt(after(words, '-m'), 8) : 0o755
    return host.makeDirectory(path, mode, as, as)
  },
  install: (host, words) =>
    host.makeDirectory(words.at(-1), Number.parseInt(after(words, '-m'), 8), HDFS_USER),
  cp(host, words) {
    const [from, to] = words.slice(-2)
    return host.copyTree(from.replace(/\/\.$/, ''), words.includes('--parents') ? to + from : to)
  },
  mv(host, words) {
    const [from, to] = words.slice(-2)
    host.copyTree(to, `${to}.~1~`)
    host.delete(to)
    return host.copyTree(from, to) && host.delete(from)
  },
  find: (host, [top, option]) =>
    option === '-exec' ||
    host
      .below(top)
      .filter(path => host.files.has(path))
      .map(path => `${host.rights.get(path).mode.toString(8)} ${path.slice(top.length + 1)}\n`)
      .join(''),
}

/** The shell scripts of the steps, by a part of their text. They get the arguments from `$0` on. */
const SCRIPTS: readonly (readonly [string, Command])[] = [
  ['NAMENODE_VARIABLES', (host, [path]) => host.text(path).replaceAll('\n', '\0')],
  ['mkdir -p "$0/done"', (host, [state]) => host.makeDirectory(`${state}/done`, 0o700)],
  ['new=$(mktemp', (host, [, original, path]) => host.copyTree(original, path)],
  ['[ -w "$path" ]', () => ''],
  ['DEBUG', (_, __, { env }) => `${env['HADOOP_CONF_DIR']}/hadoop-env.sh\n`],
  ['command -v', (host, [program], { as }) => host.permits(program, 1, as)],
  ['type -P "$0"', (host, [program]) => host.has(program) && `${program}\n`],
  [
    '>>authorized_keys',
    (host, [key]) => {
      const path = '/home/hdfs/.ssh/authorized_keys'
      const old = host.text(path) ?? ''
      host.makeDirectory(dirname(path), 0o700, HDFS_USER)
      if (!old.includes(key)) host.create(path, `${old}${key}\n`, 0o600, HDFS_USER)
    },
  ],
  [
    'baton-init$/d',
    (host, [path, age]) => {
      const rest = host.text(path)?.replace(/^.* baton-init\n/m, '')
      if (rest === '' && age === 'new') host.delete(path)
      else if (rest !== undefined) host.files.set(path, rest)
    },
  ],
]
