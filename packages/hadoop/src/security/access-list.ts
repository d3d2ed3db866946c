import { commaList, type Exec } from '@baton/runtime'

const GROUPS_TIMEOUT_MS = 5000

export interface GroupSource {
  readonly exec: Pick<Exec, 'run'>
  /**
   * The environment variables. `PATH` is used to find `id`, the program that lists a user's groups.
   */
  readonly env: Readonly<Record<string, string | undefined>>
}

/**
 * A list of users and groups in the form `user1,user2 group1,group2`, or `*` for everybody (Java
 * `AccessControlList`). Group membership is looked up on the local host.
 */
export class AccessList {
  readonly #isForAll: boolean
  readonly #users: ReadonlySet<string>
  readonly #groups: ReadonlySet<string>
  readonly #source: GroupSource

  constructor(text: string, source: GroupSource) {
    // The first space separates users from groups. A value with a leading space has only groups.
    const divide = text.search(/\s/)
    const users = divide < 0 ? text : text.slice(0, divide)
    const groups = divide < 0 ? '' : text.slice(divide)
    // `*` is a wildcard only on its own. In a list with other names, it is an ordinary name.
    this.#isForAll = [users, groups].some(part => part.trim() === '*')
    this.#users = new Set(commaList(users))
    this.#groups = new Set(commaList(groups))
    this.#source = source
  }

  /**
   * True if the list includes the user, by short name or through a group. An empty user name is
   * accepted only if the list is the wildcard `*`.
   */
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
