import { execa } from 'execa'
import { run } from './child.ts'

/** The options of `unshare` that create a namespace, and those of `nsenter` that enter it. */
export interface NamespaceKind {
  readonly make: readonly string[]
  readonly enter: readonly string[]
}

export const NETWORK: NamespaceKind = { make: ['-n'], enter: ['-n'] }

/** A Linux namespace. It exists as long as a small holder process is running. */
export class Namespace {
  readonly pid: number
  readonly #prefix: readonly string[]

  private constructor(pid: number, { enter }: NamespaceKind) {
    this.pid = pid
    this.#prefix = ['nsenter', ...enter, '-t', String(pid), '--']
  }

  /**
   * Creates the namespace and runs the shell script `setUp` in it. Rejects with the reason if that
   * fails.
   */
  static async create(kind: NamespaceKind, setUp = ':'): Promise<Namespace> {
    // `cat` keeps the namespace alive until this process exits and its standard input closes.
    const script = `${setUp}\necho ready && exec cat >/dev/null`
    const holder = execa('unshare', [...kind.make, 'sh', '-ec', script], { reject: false })
    const isReady = new Promise<true>(resolve => holder.stdout.once('data', () => resolve(true)))
    const ended = await Promise.race([isReady, holder])
    if (ended === true && holder.pid !== undefined) return new Namespace(holder.pid, kind)
    const why = ended === true ? 'no process' : ended.stderr || ended.shortMessage
    throw new Error(`unshare ${kind.make.join(' ')}: ${why}`)
  }

  /** Wraps a command so that it runs in the namespace. */
  command(command: readonly string[]): readonly string[] {
    return [...this.#prefix, ...command]
  }

  /** Runs a command in the namespace and returns its output. Rejects if the command fails. */
  async run(command: readonly string[]): Promise<string> {
    const { exitCode, stdout, text } = await run(this.command(command))
    if (exitCode !== 0) throw new Error(`${command.join(' ')}: ${text}`)
    return stdout
  }

  close(): void {
    process.kill(this.pid, 'SIGKILL')
  }
}
