import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { execa } from 'execa'
import { mustRun, until } from '../../../support/child.ts'
import { PATH } from '../../debian.ts'

const SCRIPT = fileURLToPath(new URL('host.sh', import.meta.url))

/** A host of `host.sh`. All its state is in its folder, so another process can take it over. */
export class Host {
  readonly name: string
  readonly address: string
  readonly folder: string
  readonly #env: readonly string[]

  /** `env` is the whole environment of its commands, so that no proxy setting reaches them. */
  constructor(name: string, address: string, cluster: string, env: readonly string[]) {
    this.name = name
    this.address = address
    this.folder = join(cluster, name)
    this.#env = env
  }

  get isOn(): boolean {
    return existsSync(join(this.folder, 'ready'))
  }

  /** A process of this machine that is in the host's network namespace. */
  get pid(): string {
    return readFileSync(join(this.folder, 'pid'), 'utf8').trim()
  }

  /** Writes a file into the host's folder, and returns its path. An object is written as JSON. */
  write(name: string, content: string | object): string {
    const path = join(this.folder, name)
    mkdirSync(join(path, '..'), { recursive: true })
    writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content))
    return path
  }

  async switchOn(): Promise<void> {
    const options = { detached: true, stdio: 'ignore', extendEnv: false, env: { PATH } } as const
    execa('sh', [SCRIPT, 'on', this.folder], options).unref()
    await until(`${this.name} is on (see ${this.folder}/boot.log)`, () => this.isOn)
  }

  async switchOff(): Promise<void> {
    await mustRun(['sh', SCRIPT, 'off', this.folder])
    await until(`${this.name} is off`, () => !this.isOn)
  }

  /** Wraps a command so that it runs on the host. */
  command(command: readonly string[]): readonly string[] {
    return ['sh', SCRIPT, 'run', this.folder, 'env', '-i', ...this.#env, ...command]
  }

  /** Runs a shell script on the host, and returns its output. Rejects if the script fails. */
  run(script: string): Promise<string> {
    return mustRun(this.command(['sh', '-ec', script]))
  }

  /** Starts a daemon, which logs to `PROGRAM.log` in the host's folder. */
  async start(program: string, ...args: string[]): Promise<void> {
    await this.run(
      `setsid -f ${program} ${args.join(' ')} >>${this.folder}/${program}.log 2>&1 </dev/null`,
    )
  }
}
