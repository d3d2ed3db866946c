import { join } from 'node:path'
import { Namespace } from './namespace.ts'
import type { NamespaceKind } from './namespace.ts'

const AS_ROOT: NamespaceKind = { make: ['-m'], enter: ['-m'] }
/**
 * The options for mounting inside a user namespace. If the kernel allows user namespaces, such a
 * mount does not need root.
 */
const AS_USER: NamespaceKind = { make: ['-rm'], enter: ['-U', '--preserve-credentials', '-m'] }
const FILL = 'cat /dev/zero >"$0/ballast" 2>/dev/null; truncate -s "-$1" "$0/ballast"'

/**
 * A real file system of a few MB that a test can fill completely. It is a tmpfs that is visible
 * only to commands wrapped by `command`.
 */
export class SmallDisk {
  readonly path: string
  readonly #namespace: Namespace

  private constructor(path: string, namespace: Namespace) {
    this.path = path
    this.#namespace = namespace
  }

  /** Mounts the file system on the empty directory `path`. Rejects if mounting is not allowed. */
  static async create(path: string, bytes: number): Promise<SmallDisk> {
    const mount = `mount -t tmpfs -o size=${bytes},mode=0700 baton-small '${path}'`
    const asUser = (): Promise<Namespace> => Namespace.create(AS_USER, mount)
    return new SmallDisk(path, await Namespace.create(AS_ROOT, mount).catch(asUser))
  }

  command(command: readonly string[]): readonly string[] {
    return this.#namespace.command(command)
  }

  /** Fills the disk until `leaveBytes` are free, rounded to whole blocks. */
  async fill(leaveBytes: number): Promise<void> {
    await this.#namespace.run(['sh', '-c', FILL, this.path, String(leaveBytes)])
  }

  async makeRoom(): Promise<void> {
    await this.#namespace.run(['rm', '-f', join(this.path, 'ballast')])
  }

  /** Returns the contents of a file on the disk. */
  read(name: string): Promise<string> {
    return this.#namespace.run(['cat', join(this.path, name)])
  }

  close(): void {
    this.#namespace.close()
  }
}
