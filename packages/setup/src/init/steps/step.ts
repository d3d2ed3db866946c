/** One run of a step: its messages, its log, and its record of what it has done to this host. */
import { NetworkError, type Runtime } from '@baton/runtime'
import type { Login } from '@baton/host/access/accounts'
import { must, waitFor } from '@baton/host/access/commands'
import { processesOf, type Daemon, type DaemonKind } from '@baton/host/daemons/daemons'
import type { Ran } from '@baton/host/access/host-reader'
import type { Obstacle } from '@baton/host/access/obstacle'
import { CommandFailure } from '@baton/runtime/command-errors'
import type { Host } from '../../operations/host.ts'
import { realPath, ReplacedFiles } from '../../operations/replaced-files.ts'
import type { Variables } from '../plan/machine.ts'
import type { StepPlan } from './step-plan.ts'

export const STATE_DIRECTORY = '/var/lib/baton-init'
export const MERGED_DIRECTORY = `${STATE_DIRECTORY}/merged`
export const LOG = '/var/log/baton-init.log'
const POLL_MS = 800

export type StorageKind = 'name' | 'data' | 'journal'

export interface Surroundings {
  readonly host: Host
  readonly runtime: Pick<Runtime, 'disk' | 'network'>
  /** The environment of the operator's shell. */
  readonly env: Variables
  readonly print: (text: string, stream?: 'stderr') => void
  /** Aborts at Ctrl-C. A step then finishes its present command, and cleans up. */
  readonly interrupted: AbortSignal
}

interface StepInputs extends Surroundings {
  readonly plan: StepPlan
  readonly login: Login
  /** The path of Hadoop's command, if this host has it. */
  readonly hdfs: string | undefined
  /** A directory for this run. The account owns its subdirectory `tickets`. */
  readonly scratch: string
  readonly log: (text: string) => Promise<void>
}

export function refusal(obstacles: readonly string[]): CommandFailure {
  return new CommandFailure(['Correct the following first:', ...obstacles].join('\n* '))
}

export class Step {
  readonly given: StepInputs
  readonly host: Host
  readonly plan: StepPlan
  readonly files: ReplacedFiles
  /** Cleans up if the step fails now. */
  onFailure: ((step: Step) => Promise<void>) | undefined
  /** True during a clean-up, and while an interruption would leave HDFS without a NameNode. */
  defersInterrupt = false
  /** The daemon that this run has told to stop, until its process is gone. */
  stopping: Daemon | undefined
  readonly #obstacles: string[] = []

  constructor(given: StepInputs) {
    this.given = given
    this.host = given.host
    this.plan = given.plan
    this.files = new ReplacedFiles(given.host, STATE_DIRECTORY)
  }

  /** Announces the next action, unless the operator has interrupted the step. */
  async say(text: string): Promise<void> {
    this.#requireNoInterrupt()
    await this.tell(text)
  }

  /** Prints and logs a line, also after an interrupt. */
  async tell(text: string): Promise<void> {
    this.given.print(`- ${text}\n`)
    await this.given.log(`- ${text}`)
  }

  #requireNoInterrupt(): void {
    if (this.given.interrupted.aborted && !this.defersInterrupt)
      throw new CommandFailure('It was interrupted.')
  }

  /** Notes a reason not to begin. `endChecks` fails with all of them. */
  refuse(text: string): void {
    this.#obstacles.push(text)
  }

  refuseAll(obstacles: readonly (Obstacle | undefined)[]): void {
    for (const one of obstacles) if (one) this.refuse(`${one.text} ${one.remedy}`)
  }

  endChecks(): void {
    if (this.#obstacles.length > 0) throw refusal(this.#obstacles.splice(0))
  }

  /** Like `waitFor`, but it polls less often, because most tests start a program. */
  until<T>(
    seconds: number,
    message: string,
    test: () => Promise<T | undefined | false>,
  ): Promise<T> {
    return waitFor<T>(this.host, seconds * 1000, message, async () => {
      this.#requireNoInterrupt()
      return (await test()) || this.host.sleep(POLL_MS).then(() => undefined)
    })
  }

  /** Runs a command without a time limit, and with its output in the log. */
  async run(command: readonly string[], options: Parameters<Host['run']>[1] = {}): Promise<Result> {
    this.#requireNoInterrupt()
    await this.given.log(`$ ${command.join(' ')}`)
    const ran = await this.host.run(command, { timeoutMs: 0, ...options })
    await this.given.log(`${ran.stdout}${ran.stderr}exit code ${ran.code}`)
    return { ...ran, command, text: `${ran.stderr}${ran.stdout}`.trim() }
  }

  /** Returns the output of a command. If it has failed, shows the end of its output, and throws. */
  async require(running: Result | Promise<Result>, remedy = ''): Promise<string> {
    const { code, stdout, text, command } = await running
    if (code === 0) return stdout
    const lines = text.split('\n').filter(line => !/^\tat\s/.test(line))
    for (const line of lines.slice(-20)) this.given.print(`${line.slice(0, 400)}\n`, 'stderr')
    throw new CommandFailure(
      `This command failed: ${command.join(' ')}. Its whole output is in ${LOG}. ${remedy}`.trim(),
    )
  }

  async systemctl(...words: readonly string[]): Promise<void> {
    await this.require(this.run(['systemctl', ...words]))
  }

  /** Returns no more of an environment than a unit of the account has. */
  async accountVariables(): Promise<Variables> {
    const { login, env, plan } = this.given
    return {
      PATH: env['PATH'],
      LANG: env['LANG'] || 'C.UTF-8',
      HOME: login.home,
      USER: login.name,
      LOGNAME: login.name,
      HADOOP_CONF_DIR: plan.conf,
      ...((await this.exists(plan.javaHome)) && { JAVA_HOME: plan.javaHome }),
    }
  }

  async asAccount(command: readonly string[], more: Variables = {}): Promise<Result> {
    return this.run(command, {
      as: this.given.login,
      env: { ...(await this.accountVariables()), ...more },
    })
  }

  /** With Kerberos, the command gets a ticket of the NameNode, which is the superuser. */
  async asSuperuser(command: readonly string[], more: Variables = {}): Promise<Result> {
    const { principal, keytab } = this.plan
    const cache = { KRB5CCNAME: `FILE:${this.given.scratch}/tickets/cache` }
    const login = principal
      ? await this.asAccount(['kinit', '-k', '-t', keytab, principal], cache)
      : undefined
    return login?.code ? login : this.asAccount(command, { ...cache, ...more })
  }

  async exists(path: string): Promise<boolean> {
    return (await this.host.stat(path)) !== undefined
  }

  async runs(kind: DaemonKind): Promise<boolean> {
    return (await processesOf(this.host, kind)).length > 0
  }

  async listens(host: string, port: number): Promise<boolean> {
    return (await this.probe(host, port)) === 'open'
  }

  /** Returns `open`, or the code of the error. */
  async probe(host: string, port: number): Promise<string> {
    try {
      const connection = await this.given.runtime.network.connect(
        { host, port },
        { timeoutMs: 5000 },
      )
      connection.destroy()
      return 'open'
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error
      return error.code
    }
  }

  /** Returns the storage directories that the new files give to this host, as those name them. */
  async directories(kind: StorageKind): Promise<readonly string[]> {
    return (await this.host.read(`${MERGED_DIRECTORY}/${kind}-directories`))?.match(/.+/g) ?? []
  }

  /** Returns the same directories as the kernel names them. */
  async realDirectories(kind: StorageKind): Promise<readonly string[]> {
    const paths = (await this.directories(kind)).map(path => realPath(this.host, path))
    return [...new Set(await Promise.all(paths))].sort()
  }

  /** True from the first replaced file until the files are restored. */
  hasReplacedFiles(): Promise<boolean> {
    return this.exists(`${STATE_DIRECTORY}/replaced`)
  }

  isDone(mark: string): Promise<boolean> {
    return this.exists(`${STATE_DIRECTORY}/done/${mark}`)
  }

  mark(mark: string, text = ''): Promise<void> {
    return this.host.write({ path: `${STATE_DIRECTORY}/done/${mark}`, text, mode: 0o600 })
  }

  textOfMark(mark: string): Promise<string | undefined> {
    return this.host.read(`${STATE_DIRECTORY}/done/${mark}`)
  }

  unmark(mark: string): Promise<void> {
    return this.host.remove(`${STATE_DIRECTORY}/done/${mark}`)
  }

  /** Names the NameNode's process, so that a later run can tell it from a restarted one. */
  async nameNodeProcess(): Promise<string> {
    const [running] = await processesOf(this.host, 'namenode')
    const boot = await this.host.read('/proc/sys/kernel/random/boot_id')
    return `${boot?.trim()}/${running?.process.pid}`
  }

  async once(mark: string, work: (step: Step) => Promise<void>): Promise<void> {
    if (await this.isDone(mark)) return
    await work(this)
    await this.mark(mark)
  }

  /** Returns the local time, for the name of a directory. */
  async timeStamp(): Promise<string> {
    return (await must(this.host, ['date', '+%Y%m%d-%H%M%S'])).trim()
  }
}

export interface Result extends Ran {
  readonly command: readonly string[]
  /** Both outputs. */
  readonly text: string
}
