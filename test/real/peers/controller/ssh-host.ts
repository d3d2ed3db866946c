import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { createNodeRuntime } from '@baton/runtime/node'
import { NodeFencer } from '@baton/zkfc'
import type { FenceAttempt, FenceTarget } from '@baton/zkfc'
import { freePort, run, until } from '../../../support/child.ts'
import type { Child, Teardown } from '../../../support/child.ts'
import { temporaryDirectory } from '../../../support/paths.ts'

/**
 * The TCP listen backlog of the process that `startListener` starts. Linux queues one connection
 * more than this number.
 */
export const BACKLOG = 1

export interface Listening {
  readonly child: Child
  readonly port: number
}

/**
 * Makes the local machine a target for `sshfence`. It runs a real sshd on loopback that accepts one
 * ed25519 key.
 */
export class SshHost {
  readonly directory: string
  readonly port: number
  readonly #teardown: Teardown
  #starts = 0

  private constructor(directory: string, port: number, teardown: Teardown) {
    this.directory = directory
    this.port = port
    this.#teardown = teardown
  }

  /** Creates the keys, but does not start sshd. */
  static async create(teardown: Teardown): Promise<SshHost> {
    const { path, remove } = temporaryDirectory('sshd')
    teardown.add(remove)
    const host = new SshHost(path, await freePort(), teardown)
    await host.makeKey('host')
    writeFileSync(join(path, 'authorized_keys'), await host.makeKey('client'), { mode: 0o600 })
    return host
  }

  /** Creates a key in the file `name`, and returns its public part. */
  async makeKey(name: string, type = 'ed25519'): Promise<string> {
    const file = join(this.directory, name)
    rmSync(file, { force: true })
    const ended = await run(['ssh-keygen', '-q', '-t', type, '-N', '', '-f', file])
    if (ended.exitCode !== 0) throw new Error(`ssh-keygen: ${ended.text}`)
    return readFileSync(`${file}.pub`, 'utf8')
  }

  /** Starts sshd, with `extra` as additional lines of its configuration. */
  async startSshd(extra: readonly string[] = []): Promise<Child> {
    // Debian's sshd needs this directory when it runs as root.
    if (userInfo().uid === 0) mkdirSync('/run/sshd', { recursive: true })
    const lines = [
      `Port ${this.port}`,
      'ListenAddress 127.0.0.1',
      `HostKey ${join(this.directory, 'host')}`,
      `AuthorizedKeysFile ${join(this.directory, 'authorized_keys')}`,
      `PidFile ${join(this.directory, 'pid')}`,
      'StrictModes no',
      'UsePAM no',
      'PermitRootLogin yes',
      'PasswordAuthentication no',
      ...extra,
    ]
    const file = join(this.directory, 'sshd_config')
    writeFileSync(file, `${lines.join('\n')}\n`)
    const program = ['/usr/sbin/sshd', '/usr/bin/sshd'].find(path => existsSync(path)) ?? 'sshd'
    const child = this.#start('sshd', [program, '-D', '-e', '-f', file])
    await until('sshd listens', () => child.log.includes('Server listening'), { watch: [child] })
    return child
  }

  /**
   * Starts a process that stands in for the NameNode. It listens on a port with a small backlog,
   * and then runs the JavaScript in `afterwards`.
   */
  async startListener(afterwards = ''): Promise<Listening> {
    // Like a NameNode, it survives a connection that is reset.
    const program =
      `const s = require('net').createServer(c => c.on('error', () => {})).listen(0, '127.0.0.1', ${BACKLOG}, ` +
      `() => { console.log(s.address().port); ${afterwards} })`
    const child = this.#start('listener', [process.execPath, '-e', program])
    const port = await until('a port', () => Number(child.log) || undefined, { watch: [child] })
    return { child, port }
  }

  fencer(entries: Readonly<Record<string, string>> = {}): NodeFencer {
    const conf: Record<string, string> = {
      'dfs.ha.fencing.methods': `sshfence(:${this.port})`,
      'dfs.ha.fencing.ssh.private-key-files': join(this.directory, 'client'),
      'baton.fencing.ssh.known-hosts-file': join(this.directory, 'known_hosts'),
      ...entries,
    }
    const get = (key: string): string | undefined => conf[key]
    const configuration = { get, getRaw: get, getTrimmed: get, keys: () => Object.keys(conf) }
    const options = { environment: process.env }
    return NodeFencer.create(configuration, createNodeRuntime(), options)
  }

  /** Fences the process that listens on `port`. */
  async fence(port: number, entries: Readonly<Record<string, string>> = {}): Promise<FenceAttempt> {
    const { signal } = new AbortController()
    const { attempts } = await this.fencer(entries).fence(targetAt(port), { signal })
    const [attempt] = attempts
    if (attempt === undefined) throw new Error('no attempt was made')
    return attempt
  }

  #start(name: string, command: readonly string[]): Child {
    this.#starts += 1
    const logFile = join(this.directory, `${name}.${this.#starts}.log`)
    return this.#teardown.start({ name, command, logFile })
  }
}

export const targetAt = (port: number): FenceTarget => ({
  nameserviceId: 'mycluster',
  namenodeId: 'nn1',
  host: '127.0.0.1',
  port,
  addressText: `localhost/127.0.0.1:${port}`,
})
