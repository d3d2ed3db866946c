import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Child } from '../harness/child.ts'
import type { DebianRoot } from './package-root.ts'

/**
 * A shell script that replaces `systemctl` in the tests. It writes its arguments to a file, and
 * waits until `StandInSystemd`, the tests' imitation of systemd, has answered.
 */
const SYSTEMCTL = `#!/bin/sh
request=/run/systemd/system/$$
echo "$*" > "$request.part"
mv "$request.part" "$request.asked"
while ! [ -e "$request.answer" ]; do sleep 0.05; done
cat "$request.answer"
`

const PLACES = ['/etc/systemd/system', '/usr/lib/systemd/system']

interface Service {
  child: Child
  /** True if the service has been asked to stop. Its next exit must then not cause a restart. */
  isStopping: boolean
}

/**
 * A stand-in for systemd in a `DebianRoot`. It implements only the unit file settings that Baton's
 * packages and services use. If `knowsRestartKillSignal` is true, it behaves like systemd 244 and
 * newer.
 */
export class StandInSystemd {
  knowsRestartKillSignal = true
  readonly asked: string[] = []
  readonly #root: DebianRoot
  readonly #logs: string
  readonly #services = new Map<string, Service>()
  #isOpen = true

  constructor(root: DebianRoot, logs: string) {
    this.#root = root
    this.#logs = logs
    root.write('/usr/bin/systemctl', SYSTEMCTL, 0o755)
    mkdirSync(root.file('/run/systemd/system'), { recursive: true })
    void this.#serve()
  }

  get running(): readonly string[] {
    return [...this.#services.keys()].sort()
  }

  pid(unit: string): number {
    return this.#services.get(unit)?.child.pid ?? 0
  }

  log(unit: string): string {
    return readFileSync(join(this.#logs, `${unit}.log`), 'utf8')
  }

  async start(unit: string): Promise<void> {
    if (this.#services.has(unit)) return
    const all = (name: string): string[] => this.#settings(unit, name)
    const one = (name: string): string => all(name).at(-1) ?? ''
    const state = one('StateDirectory')
    const { path } = this.#root
    // Without a group, chown and chroot take the user's primary group, as systemd does.
    const owner = `${one('User')}:${one('Group')}`
    if (state !== '') {
      mkdirSync(join(path, '/var/lib', state), { recursive: true })
      await this.#root.run(`chown ${owner} /var/lib/${state}`)
    }
    const command = one('ExecStart').replaceAll('%S', '/var/lib').split(' ')
    const env = all('Environment').flatMap(text => text.split(' '))
    const child = new Child({
      name: unit,
      command: this.#root.inside(command, { user: owner.replace(/:$/, ''), env }),
      logFile: join(this.#logs, `${unit}.log`),
    })
    const service = { child, isStopping: false }
    this.#services.set(unit, service)
    void child.exited.then(async () => {
      this.#services.delete(unit)
      if (service.isStopping || !this.#isOpen || one('Restart') !== 'always') return
      await sleep(Number.parseFloat(one('RestartSec')) * 1000)
      if (this.#isOpen) await this.start(unit)
    })
  }

  async stop(unit: string, signal = this.#signal(unit, 'KillSignal')): Promise<void> {
    const service = this.#services.get(unit)
    if (service === undefined) return
    service.isStopping = true
    service.child.signal(signal)
    await service.child.exited
  }

  async restart(unit: string): Promise<void> {
    const name = this.knowsRestartKillSignal ? 'RestartKillSignal' : 'KillSignal'
    await this.stop(unit, this.#signal(unit, name))
    await this.start(unit)
  }

  async close(): Promise<void> {
    this.#isOpen = false
    await Promise.all([...this.#services.values()].map(({ child }) => child.kill()))
  }

  #signal(unit: string, name: string): NodeJS.Signals {
    const [value = 'SIGTERM'] = [name, 'KillSignal'].flatMap(each => this.#settings(unit, each))
    return value as NodeJS.Signals
  }

  #path(unit: string): string {
    return (
      PLACES.map(place => `${place}/${unit}`).find(each => existsSync(this.#root.file(each))) ?? ''
    )
  }

  #settings(unit: string, name: string): string[] {
    const folder = this.#root.file(`/etc/systemd/system/${unit}.d`)
    const dropIns = existsSync(folder) ? readdirSync(folder).map(file => join(folder, file)) : []
    const files = [this.#root.file(this.#path(unit)), ...dropIns]
    const text = files.map(file => readFileSync(file, 'utf8')).join('\n')
    return [...text.matchAll(new RegExp(`^${name}=(.*)$`, 'gm'))].map(([, value = '']) => value)
  }

  async #serve(): Promise<void> {
    const folder = this.#root.file('/run/systemd/system')
    while (this.#isOpen) {
      for (const name of readdirSync(folder).filter(each => each.endsWith('.asked'))) {
        const request = join(folder, name)
        const line = readFileSync(request, 'utf8').trim()
        this.asked.push(line)
        const answer = await this.#answer(line.split(' '))
        renameSync(request, `${request}.done`)
        writeFileSync(`${request}.part`, answer)
        renameSync(`${request}.part`, request.replace(/asked$/, 'answer'))
      }
      await sleep(20)
    }
  }

  async #answer([verb = '', ...words]: string[]): Promise<string> {
    const unit = words.find(word => word.endsWith('.service')) ?? ''
    const options = words.filter(word => word.startsWith('--'))
    if (verb === 'list-units') {
      return this.running.map(name => `${name} loaded active running ${name}\n`).join('')
    }
    if (verb === 'show') {
      const known = {
        MainPID: String(this.pid(unit)),
        FragmentPath: this.#path(unit),
        Restart: this.#settings(unit, 'Restart').at(-1),
        ...(this.knowsRestartKillSignal && {
          RestartKillSignal: this.#signal(unit, 'RestartKillSignal'),
        }),
      }
      const rows = Object.entries(known).filter(([key]) => options.includes(`--property=${key}`))
      return rows.map(([key, value]) => `${key}=${value}\n`).join('')
    }
    if (verb === 'try-restart') await this.restart(unit)
    else if (verb === 'stop') await this.stop(unit)
    else if (verb === 'kill') this.#services.get(unit)?.child.signal('SIGTERM')
    else if (!['daemon-reload', 'disable'].includes(verb)) throw new Error(`systemctl ${verb}?`)
    return ''
  }
}
