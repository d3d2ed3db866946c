/** Tries, as a unit's account and without a change, the files and directories that its start needs. */
import type { BootObstacle, JournalNodeStart, ServerStart } from '@baton/diagnosis/check'
import { cmd } from '@baton/runtime'
import type { HostReader } from '../access/host-reader.ts'
import type { UnitFiles } from '../units/unit-files.ts'

const ANSWER_WITHIN_MS = 10_000
/** Its arguments are an option of `test` and a path. */
const PROBE = /* sh */ `path=$2
until [ -e "$path" ]; do path=$(dirname "$path"); done
if [ "$path" = "$2" ]; then test "$1" "$path" && echo usable || echo denied
elif [ -d "$path" ] && [ ! -x "$path" ]; then echo denied
elif [ -d "$path" ] && [ -w "$path" ]; then echo creatable
else echo missing; fi`

/** What a daemon does with a path. `create` means that it creates a missing directory by itself. */
const USES = {
  find: { option: '-e', verb: 'reach' },
  run: { option: '-x', verb: 'run' },
  read: { option: '-r', verb: 'read' },
  write: { option: '-w', verb: 'write to' },
  create: { option: '-w', verb: 'write to' },
} as const
const MANAGED_DIRECTORIES = {
  RuntimeDirectory: '/run',
  StateDirectory: '/var/lib',
  LogsDirectory: '/var/log',
  CacheDirectory: '/var/cache',
}
/** With these settings, the daemon has rights that the trial lacks. */
const MORE_RIGHTS = ['SupplementaryGroups', 'AmbientCapabilities']

export interface Account {
  readonly name: string
  readonly uid: number
  readonly gid: number
}

export interface TrialSite {
  readonly host: HostReader
  /** The account that runs this command. */
  readonly caller: Omit<Account, 'name'>
  /** Returns the lines of tmpfiles.d, which say what a boot creates. */
  readonly temporaryFiles: () => Promise<string>
}

export interface Need {
  readonly use: keyof typeof USES
  readonly path: string
  /** A name for the path, such as `its zoo.cfg`. */
  readonly what: string
  /** True if systemd needs the path before it has changed to the unit's account. */
  readonly isOfSystemd?: boolean
  /** True if the path may be a wrong guess, so that its absence proves nothing. */
  readonly isUnsure?: boolean
}

/** Returns `usable`, `denied`, `creatable` or `missing`, or an empty text if the disk does not answer. */
export async function probe(
  host: HostReader,
  args: readonly [option: string, path: string],
  as?: TrialSite['caller'],
): Promise<string> {
  const options = { ...(as && { as }), timeoutMs: ANSWER_WITHIN_MS }
  return (await host.run(['sh', '-c', PROBE, 'sh', ...args], options)).stdout.trim()
}

export class StartTrial {
  readonly failures: BootObstacle[] = []
  readonly unknowns: string[] = []
  readonly site: TrialSite
  readonly unit: UnitFiles
  /** systemd begins as root, and then changes to the account of the unit. */
  account: Account = { name: 'root', uid: 0, gid: 0 }
  serverStart: ServerStart | undefined
  journalNodeStart: JournalNodeStart | undefined

  constructor(site: TrialSite, unit: UnitFiles) {
    this.site = site
    this.unit = unit
  }

  /** The ids with which to run a command as the unit's account. Undefined if this user may not. */
  get ids(): TrialSite['caller'] | undefined {
    const { caller } = this.site
    if (caller.uid === 0) return this.account
    return caller.uid === this.account.uid ? caller : undefined
  }

  /** Records a reason for which the start would fail. */
  fail(why: string, path?: string): void {
    const { name } = this.unit
    const remedy = `correct that before the daemon's next start, or change the unit, which ${cmd`systemctl cat ${name}`} shows`
    this.failures.push({ why, files: path === undefined ? this.unit.paths : [path], remedy })
  }

  /** Returns true if the path exists and can be used. Otherwise it records what is in the way. */
  async require(need: Need): Promise<boolean> {
    const { use, path, what, isOfSystemd = false, isUnsure = false } = need
    if (await this.#isMadeAtBoot(path)) return false
    if (/^(?:\/var)?\/run\//.test(path)) {
      this.unknowns.push(`a boot removes ${what} ${path}, and nothing was seen to create it again`)
      return false
    }
    const as = isOfSystemd ? undefined : this.ids
    const hasRights = this.site.caller.uid === 0 || as?.gid === this.account.gid
    const state = await probe(this.site.host, [USES[use].option, path], as)
    if (state === 'usable' || (state === 'creatable' && use === 'create')) return state === 'usable'
    const isAboutRights = state === 'denied' || use === 'create'
    if (state === '' || (isAboutRights && !hasRights)) {
      const why = state === '' ? 'did not answer' : 'can be checked only by root'
      this.unknowns.push(`${what} ${path} ${why}`)
      return false
    }
    const fault =
      state === 'denied'
        ? `${this.account.name} may not ${USES[use].verb} ${what} ${path}`
        : `${what} ${path} does not exist`
    const mayBePrepared = use !== 'run' && this.unit.has('ExecStartPre')
    const mayBeAllowed = isAboutRights && MORE_RIGHTS.some(key => this.unit.has(key))
    if (isUnsure || mayBePrepared || mayBeAllowed) {
      this.unknowns.push(`${fault}, but other settings of the unit may make up for that`)
    } else this.fail(`${fault}, and ${this.unit.name} needs it`, path)
    return false
  }

  async #isMadeAtBoot(given: string): Promise<boolean> {
    const plain = (path: string): string =>
      path.replace(/^\/var\/run\//, '/run/').replace(/\/$/, '')
    const path = plain(given)
    const isWithin = (directory: string): boolean => `${path}/`.startsWith(`${directory}/`)
    const managed = Object.entries(MANAGED_DIRECTORIES).flatMap(([key, parent]) =>
      this.unit.words(key).map(name => `${parent}/${name}`),
    )
    if (managed.includes(path) || (path.startsWith('/run/') && managed.some(isWithin))) return true
    const lines = (await this.site.temporaryFiles()).matchAll(
      /^[dDvqQ]\S*\s+"?((?<=")\/[^\n"]+|\/\S+)/gm,
    )
    const listed = [...lines].map(([, one = '']) => plain(one))
    return listed.some(one => one === path || (one.startsWith('/run/') && isWithin(one)))
  }
}
