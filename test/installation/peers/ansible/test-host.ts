import { mkdirSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { dirname, join } from 'node:path'
import { run } from '../../../support/child.ts'
import type { Fabric } from '../../../support/ensemble.ts'
import { Namespace } from '../../../support/namespace.ts'

/**
 * The `unshare` options for a test host: a mount namespace and a PID namespace. When the first
 * process of the PID namespace exits, all its other processes are killed.
 */
const KIND = { make: ['-m', '-p', '-f', '--kill-child'], enter: [] }

/**
 * A marker file that exists only inside a test host. A script can check for it to learn where it
 * runs.
 */
const INSIDE = '/etc/is-test-host'

export interface TestHostOptions {
  readonly name: string
  /** The host's number in the test network, starting at 1. */
  readonly number: number
  readonly fabric: Fabric
  /** The folder for the host's own files. */
  readonly folder: string
  /** A folder that the host shares with this machine, for reading and writing. */
  readonly shared: string
  /** Additional lines for the host's /etc/hosts. */
  readonly names: readonly string[]
}

/**
 * An imitation of a separate host, built from Linux namespaces on this machine. It sees all of this
 * machine's files, but its writes go to a private overlay. It has its own network, processes,
 * accounts and services.
 */
export class TestHost {
  readonly name: string
  readonly #command: readonly string[]

  private constructor(name: string, command: readonly string[]) {
    this.name = name
    this.#command = command
  }

  static async create(options: TestHostOptions): Promise<{ host: TestHost; namespace: Namespace }> {
    const { name, number, fabric, folder, shared, names } = options
    const at = (part: string): string => join(folder, name, part)
    for (const part of ['own', 'work', 'root']) mkdirSync(at(part), { recursive: true })
    const root = at('root')
    const layers = `lowerdir=/,upperdir=${at('own')},workdir=${at('work')}`
    const namespace = await Namespace.create(
      KIND,
      `mount -t overlay overlay -o '${layers}' '${root}'
mount -t proc proc '${root}/proc'
mount --rbind /dev '${root}/dev'
mount --bind '${shared}' '${root}${shared}'`,
    )
    const pid = String(namespace.pid)
    const processes = `--pid=/proc/${pid}/ns/pid_for_children`
    // The test can kill only the `nsenter` process, and not the command that it starts inside the
    // host. `--pdeathsig` makes the kernel kill that command when `nsenter` exits.
    const bound = ['setpriv', '--pdeathsig', 'KILL', 'chroot', root]
    const enter = ['nsenter', processes, '-m', '-t', pid, '--', ...bound]
    const host = new TestHost(name, fabric.command(number, enter))
    const hosts = [`127.0.0.1 localhost ${hostname()}`, ...names].join('\n')
    await host.write('/etc/hosts', `${hosts}\n`)
    await host.write('/etc/resolv.conf', 'nameserver 127.0.0.1\n')
    await host.write(INSIDE, '')
    const systemctl = new URL('systemctl.mjs', import.meta.url).pathname
    const script = `#!/bin/sh\nexec '${process.execPath}' '${systemctl}' "$@"\n`
    await host.write('/usr/bin/systemctl', script, 0o755)
    return { host, namespace }
  }

  command(command: readonly string[]): readonly string[] {
    return [...this.#command, ...command]
  }

  /** Runs a shell command on the host. Rejects with its output if it fails. */
  async mustRun(command: string, input = ''): Promise<string> {
    const { exitCode, stdout, text } = await run(this.command(['sh', '-ec', command]), { input })
    if (exitCode !== 0) throw new Error(`${this.name}: ${command}: ${text}`)
    return stdout
  }

  async write(path: string, text: string, mode = 0o644): Promise<void> {
    const folder = dirname(path)
    const script = `mkdir -p '${folder}'; rm -f '${path}'; cat >'${path}'; chmod ${mode.toString(8)} '${path}'`
    await this.mustRun(script, text)
  }

  /** Lets accounts other than root reach `path`. */
  async open(path: string): Promise<void> {
    const parents = path.split('/').map((_, at, parts) => parts.slice(0, at + 1).join('/') || '/')
    await this.mustRun(`chmod a+rx ${parents.map(each => `'${each}'`).join(' ')}`)
  }

  /**
   * Writes a script that starts a shell on this test host, and returns the script's path. The
   * script can be run both from outside and from inside the test host.
   */
  shell(folder: string): string {
    const file = join(folder, `${this.name}-shell`)
    const words = this.command(['/bin/sh']).map(word => `'${word}'`)
    const lines = [
      '#!/bin/sh',
      `[ ! -e ${INSIDE} ] || exec /bin/sh "$@"`,
      `exec ${words.join(' ')} "$@"`,
    ]
    writeFileSync(file, `${lines.join('\n')}\n`, { mode: 0o755 })
    return file
  }
}
