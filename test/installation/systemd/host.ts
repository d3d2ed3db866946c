import { randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { execa } from 'execa'
import type { ResultPromise } from 'execa'
import { mustRun, run, until } from '../../support/child.ts'
import type { Ended } from '../../support/child.ts'
import { debianWith, PATH } from '../debian.ts'
import { Namespace, NETWORK } from '../../support/namespace.ts'

/** The Debian packages that a host needs to boot. */
export const SYSTEMD = ['systemd', 'systemd-sysv', 'dbus', 'procps']

/** Returns the root folder for a host that installs both package formats, and is its own KDC. */
export const singleHostDebian = (): Promise<string> =>
  debianWith([...SYSTEMD, 'rpm', 'krb5-kdc', 'krb5-admin-server', 'curl'])

/** True if this machine can boot hosts. The tests that need them are skipped otherwise. */
export const canBoot =
  process.getuid?.() === 0 && ['/usr/sbin/debootstrap', '/usr/bin/systemd-nspawn'].every(existsSync)

const POWER = fileURLToPath(new URL('power.sh', import.meta.url))

/** Creates a network switch for hosts. It has no link to the network of this machine. */
export function createSwitch(): Promise<Namespace> {
  return Namespace.create(NETWORK, 'ip link add switch type bridge; ip link set switch up')
}

/** Returns the IP address of the host with this number. */
export function hostAddress(number: number): string {
  return `192.0.2.${number}`
}

export interface HostOptions {
  /** The number of the host on its switch, starting at 1. Its name is `host` and this number. */
  readonly number: number
  readonly networkSwitch: Namespace
  /**
   * The Debian system that the host boots, from `debianWith`. Further layers may precede it, each
   * with a colon. The host changes none of them.
   */
  readonly root: string
  /** The folder in which the host creates a folder for its disk and the log of its console. */
  readonly folder: string
}

interface Powered {
  readonly network: Namespace
  readonly cgroup: string
  readonly process: ResultPromise
}

/**
 * A host that boots Debian with the real systemd, in a container of systemd-nspawn. It has its own
 * disk, accounts, processes, journal and network namespace. It needs root, and Linux 5.14 or newer.
 */
export class SystemdHost {
  readonly name: string
  /** The umask of the scripts that `run` starts. */
  umask = '022'
  readonly #options: HostOptions
  readonly #folder: string
  #powered: Powered | undefined

  /** Creates a host that is switched off. */
  constructor(options: HostOptions) {
    this.name = `host${options.number}`
    this.#options = options
    this.#folder = join(options.folder, this.name)
    this.#createDisk()
  }

  /** Switches the host off, and discards all that was ever changed on it. */
  async replaceDisk(): Promise<void> {
    await this.powerOff()
    rmSync(this.#folder, { recursive: true })
    this.#createDisk()
    this.umask = '022'
  }

  /** Switches the host on, and waits until it has booted. */
  async powerOn(): Promise<void> {
    await this.powerOff()
    const { number, networkSwitch, root } = this.#options
    // Each power cycle gets a new network namespace, so that no TCP connection survives it.
    const network = await Namespace.create(
      NETWORK,
      `ip link add eth0 address 02:00:00:00:00:0${number} type veth peer name ${this.name} netns ${networkSwitch.pid}
      ip address add ${hostAddress(number)}/24 dev eth0; ip link set eth0 up; ip link set lo up`,
    )
    await this.restoreNetwork()
    const cgroup = join(await ownCgroup(), `baton-test-${randomUUID()}`)
    const command = network.command(['sh', POWER, cgroup, this.#folder, root, this.name])
    const [program = '', ...args] = command
    // Without TMPDIR, the script is not killed by clean-up.sh, and can remove the host's cgroups.
    // Its output is not a pipe, which would kill it with SIGPIPE after the tests were killed.
    const process = execa(program, args, {
      env: { PATH },
      extendEnv: false,
      stdio: ['pipe', 'ignore', 'ignore'],
      detached: true,
      cleanup: false,
      reject: false,
    })
    this.#powered = { network, cgroup, process }
    await this.#untilBooted()
  }

  /**
   * Cuts the power: all processes end at once, and no packet tells other hosts about it. Unlike on
   * real hardware, writes that were not synced survive.
   */
  async powerOff(): Promise<void> {
    if (this.#powered === undefined) return
    const { network, process } = this.#powered
    this.#powered = undefined
    await this.#options.networkSwitch.run(['ip', 'link', 'delete', this.name])
    process.stdin?.end()
    await process
    network.close()
  }

  /** Shuts the host down in order, and waits until it has booted again. */
  async reboot(): Promise<void> {
    const before = this.#initPid()
    // The shutdown may kill this command, so its exit code means nothing.
    await this.run('systemctl reboot')
    await until(`${this.name} shuts down`, () => this.#initPid() !== before)
    await this.#untilBooted()
  }

  /** Makes the switch drop all packets from and to this host. */
  async cutNetwork(): Promise<void> {
    await this.#options.networkSwitch.run(['ip', 'link', 'set', this.name, 'nomaster'])
  }

  async restoreNetwork(): Promise<void> {
    const link = ['ip', 'link', 'set', this.name, 'master', 'switch', 'up']
    await this.#options.networkSwitch.run(link)
  }

  /** Wraps a command so that it runs on the host as root. Throws if the host is off. */
  command(command: readonly string[]): readonly string[] {
    const pid = this.#initPid()
    if (pid === undefined) throw new Error(`${this.name} is off`)
    const environment = ['env', '-i', `PATH=${PATH}`, 'HOME=/root', 'LC_ALL=C.UTF-8']
    return ['nsenter', '--all', '--root', '--wd', '--target', pid, ...environment, ...command]
  }

  /** Runs a shell script on the host. The script ends at the first command that fails. */
  run(script: string, input = ''): Promise<Ended> {
    const command = this.command(['sh', '-ec', `umask ${this.umask}; ${script}`])
    return run(command, { input, limitMs: 600_000 })
  }

  /** Runs a shell script on the host, and returns its trimmed output. Rejects if it fails. */
  async mustRun(script: string, input = ''): Promise<string> {
    const { exitCode, stdout, text } = await this.run(script, input)
    if (exitCode === 0) return stdout.trim()
    const { stdout: journal } = await this.run('journalctl --no-pager --lines=40')
    throw new Error(`${this.name}: ${script}: exit code ${exitCode}\n${text}\n${journal}`)
  }

  async write(path: string, text: string, mode = 0o644): Promise<void> {
    const script = `mkdir -p '${dirname(path)}'; cat >'${path}'; chmod ${mode.toString(8)} '${path}'`
    await this.mustRun(script, text)
  }

  /** Copies a file or a folder of this machine to `path` on the host, readable for everybody. */
  async copy(source: string, path: string): Promise<void> {
    await this.mustRun(`mkdir -p '${dirname(path)}'`)
    await mustRun(['cp', '-rT', source, `/proc/${this.#initPid()}/root${path}`])
    await this.mustRun(`chmod -R a+rX '${path}'`)
  }

  /** Returns a property of a unit, as `systemctl show` prints it. */
  property(unit: string, name: string): Promise<string> {
    return this.mustRun(`systemctl show --value --property=${name} ${unit}`)
  }

  #createDisk(): void {
    for (const part of ['disk', 'work', 'root']) {
      mkdirSync(join(this.#folder, part), { recursive: true, mode: 0o755 })
    }
  }

  /** Returns the process id that the host's systemd has on this machine, if it runs. */
  #initPid(): string | undefined {
    if (this.#powered === undefined) return undefined
    try {
      const pids = readFileSync(`${this.#powered.cgroup}/payload/init.scope/cgroup.procs`, 'utf8')
      const isInit = (pid: string): boolean =>
        /^NSpid:.*\t1$/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'))
      return pids.match(/\d+/g)?.find(isInit)
    } catch (error) {
      // The cgroup or the process does not exist yet, or disappears while it is read.
      const { code = '' } = error as NodeJS.ErrnoException
      if (['ENOENT', 'ENODEV', 'ESRCH'].includes(code)) return undefined
      throw error
    }
  }

  async #untilBooted(): Promise<void> {
    const hasBooted = async (): Promise<boolean> => {
      if (this.#powered?.process.exitCode !== null) {
        const log = readFileSync(join(this.#folder, 'console.log'), 'utf8')
        throw new Error(`${this.name} did not boot:\n${log}`)
      }
      if (this.#initPid() === undefined) return false
      const { stdout } = await this.run('systemctl is-system-running --wait')
      return /^(running|degraded)$/m.test(stdout)
    }
    await until(`${this.name} has booted`, hasBooted, { everyMs: 200 })
  }
}

/** Returns the folder of this process's cgroup in the cgroup2 hierarchy. */
async function ownCgroup(): Promise<string> {
  const mount = await mustRun(['findmnt', '-nft', 'cgroup2', '-o', 'TARGET'])
  const [, path = '/'] = /^0::(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8')) ?? []
  return join(mount.trim(), path)
}
