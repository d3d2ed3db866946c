import { commaList, type Exec } from '@baton/runtime'

const GROUPS_TIMEOUT_MS = 5000

export interface GroupSource {
  readonly exec: Pick<Exec, 'run'>
  /** Where `id -Gn` finds its programs. */
  readonly env: Readonly<Record<string, string | undefined>>
}

/**
 * Users and groups, as `user1,user2 group1,group2`, or `*` (Java `AccessControlList`). Groups are
 * this host's.
 */
export class AccessList {
  readonly #isForAll: boolean
  readonly #users: ReadonlySet<string>
  readonly #groups: ReadonlySet<string>
  readonly #source: GroupSource

  constructor(text: string, source: GroupSource) {
    // The first blank divides users from groups; a value that begins with one has groups only.
    const divide = text.search(/\s/)
    const users = divide < 0 ? text : text.slice(0, divide)
    const groups = divide < 0 ? '' : text.slice(divide)
    // Beside other names `*` is one more name, and lets nobody in.
    this.#isForAll = [users, groups].some(part => part.trim() === '*')
    this.#users = new Set(commaList(users))
    this.#groups = new Set(commaList(groups))
    this.#source = source
  }

  /** `user`: the short name; whoever has none is on no list but `*`. */
  async has(user: string): Promise<boolean> {
    if (this.#isForAll) return true
    return user !== '' && (this.#users.has(user) || (await this.#isInGroup(user)))
  }

  async #isInGroup(user: string): Promise<boolean> {
    if (this.#groups.size === 0 || !/^[A-Za-z0-9._][A-Za-z0-9._-]*$/.test(user)) return false
    const { exec, env } = this.#source
    const options = { timeoutMs: GROUPS_TIMEOUT_MS, env: { PATH: env['PATH'] ?? '' } }
    const found = await exec.run(['id', '-Gn', user], options)
    if (found.exitCode !== 0) return false
    return found.stdout
      .trim()
      .split(/\s+/)
      .some(group => this.#groups.has(group))
  }
}
