import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { run } from '../harness/child.ts'
import type { Ended } from '../harness/child.ts'
import { Namespace } from '../harness/namespace.ts'
import type { NamespaceKind } from '../harness/namespace.ts'
import { ROOT } from '../harness/paths.ts'

/**
 * The path of a tar archive with a minimal Debian system. debootstrap creates it once, and later
 * test runs reuse it.
 */
const DEBIAN = join(ROOT, 'packages/cli/dist/debian-root.tar')

export async function mustRun(command: readonly string[]): Promise<string> {
  const { exitCode, text } = await run(command, { limitMs: 600_000 })
  if (exitCode !== 0) throw new Error(`${command.join(' ')}: ${text}`)
  return text
}

async function makeDebian(): Promise<void> {
  const folder = `${DEBIAN}.part`
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  await mustRun(['debootstrap', '--variant=minbase', 'bookworm', folder])
  await mustRun(['tar', '-C', folder, '--exclude=./var/cache/apt/*', '-cf', `${folder}.tar`, '.'])
  rmSync(folder, { recursive: true })
  renameSync(`${folder}.tar`, DEBIAN)
}

/** Unpacks a fresh Debian into the folder `path`, which must not exist. */
export async function unpackDebian(path: string): Promise<void> {
  if (!existsSync(DEBIAN)) await makeDebian()
  mkdirSync(path)
  await mustRun(['tar', '-C', path, '-xf', DEBIAN])
}

/**
 * Each test Debian system gets its own network and mount namespaces. Its daemons can therefore use
 * their default ports without conflicts.
 */
const KIND: NamespaceKind = { make: ['-nm'], enter: ['-n', '-m'] }

/**
 * A freshly installed Debian system without Node.js. It lives in a folder that its commands see as
 * `/`.
 */
export class DebianRoot {
  readonly path: string
  readonly #namespace: Namespace

  private constructor(path: string, namespace: Namespace) {
    this.path = path
    this.#namespace = namespace
  }

  static async create(path: string): Promise<DebianRoot> {
    await unpackDebian(path)
    const mounts = `mount -t proc proc '${path}/proc'; mount --rbind /dev '${path}/dev'`
    return new DebianRoot(path, await Namespace.create(KIND, `ip link set lo up; ${mounts}`))
  }

  /** Wraps a command so that it runs inside this Debian system, as the account `user`. */
  inside(
    command: readonly string[],
    { user = 'root', env = [] }: { user?: string; env?: readonly string[] } = {},
  ): readonly string[] {
    const places = [`PATH=${PATH}`, 'HOME=/tmp', 'LC_ALL=C.UTF-8']
    const enter = ['chroot', `--userspec=${user}`, this.path, '/usr/bin/env', '-i']
    return this.#namespace.command([...enter, ...places, ...env, ...command])
  }

  async run(command: string, user = 'root'): Promise<Ended> {
    return run(this.inside(['sh', '-c', command], { user }), { limitMs: 600_000 })
  }

  file(path: string): string {
    return join(this.path, path)
  }

  write(path: string, text: string, mode = 0o644): void {
    mkdirSync(dirname(this.file(path)), { recursive: true })
    writeFileSync(this.file(path), text, { mode })
  }

  close(): void {
    this.#namespace.close()
  }
}

export const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'
