/**
 * Maintains the file that the NameNode's container mounts as its /etc/hosts.
 *
 * A NameNode exits if it cannot resolve every JournalNode when it becomes active, and Kubernetes
 * sends queries to a lost DNS pod for about a minute. The controller remembers addresses while
 * lookups fail, and follows changed ones. This file gives its NameNode the same knowledge.
 *
 * A name in the file hides the DNS. If that name stands for all JournalNodes, a missing address makes
 * the NameNode's quorum smaller. So the file has all addresses of a name, or does not have the name.
 */
import { DiskError, findAddresses, isIpLiteral, readFile, within, withFile } from '@baton/runtime'
import type { Cancel, Disk, Runtime } from '@baton/runtime'

export const HOSTS_FILE_VARIABLE = 'BATON_NAMENODE_HOSTS_FILE'

const EVERY_MS = 5_000
const REVERSE_MS = 1_500
const BYTES_MAX = 16 * 1024 * 1024

interface Options {
  readonly runtime: Runtime
  readonly path: string
  readonly hosts: readonly string[]
  /** Returns the process id of the NameNode, once it has been found. */
  readonly nameNodePid: () => number | undefined
}

export class HostsFile {
  readonly #options: Options
  readonly #hosts: readonly string[]
  #listed: readonly string[] = []
  /** False until the NameNode's resolver is known to return more than a name's first line. */
  #readsAllLines = false
  #warning: string | undefined
  #isUpdating = false
  #cancel: Cancel = () => {}

  constructor(options: Options) {
    this.#options = options
    this.#hosts = [...new Set(options.hosts)].filter(host => !isIpLiteral(host))
  }

  /** True if the NameNode finds this host without a name server. */
  has(host: string): boolean {
    return this.#listed.includes(host)
  }

  start(): void {
    void this.#update()
    this.#cancel = this.#options.runtime.clock.every(EVERY_MS, () => void this.#update())
  }

  stop(): void {
    this.#cancel()
  }

  async #update(): Promise<void> {
    if (this.#isUpdating) return
    this.#isUpdating = true
    try {
      const entries = await Promise.all(this.#hosts.map(host => this.#formatEntries(host)))
      const isRead = await this.#isReadByNameNode(await this.#write(entries.join('')))
      this.#listed = this.#hosts.filter((_, at) => isRead && entries[at] !== '')
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#listed = []
      this.#warnOnce(
        `the NameNode's hosts file cannot be updated (${error.message}), so its addresses may be missing or outdated. Check ${HOSTS_FILE_VARIABLE} and its volume`,
      )
    } finally {
      this.#isUpdating = false
    }
  }

  /**
   * Returns a line for each address of `host`, or none. The full name comes first, so that a reverse
   * lookup gives the same principal as with the DNS. The lines define that name too, so they must
   * not contradict the DNS about it.
   */
  async #formatEntries(host: string): Promise<string> {
    const { runtime } = this.#options
    const ips = (await findAddresses(runtime, host)).toSorted()
    if (ips.length > 1 && !this.#readsAllLines) return ''
    const fullNames = await Promise.all(
      ips.map(ip => within(runtime.clock, REVERSE_MS, runtime.network.reverse(ip))),
    )
    const lines = fullNames.map(async (fullName, at) => {
      if (fullName === undefined || isIpLiteral(fullName)) return ''
      const given = ips.filter((_, other) => fullNames[other] === fullName)
      const found = (await findAddresses(runtime, fullName)).toSorted()
      // A single address often has a full name without a record, or one with further addresses.
      const isOnlyReverse = ips.length === 1 && !this.#hosts.includes(fullName)
      const fits = isOnlyReverse
        ? found.length === 0 || given.every(ip => found.includes(ip))
        : found.join() === given.join()
      if (fits) return `${[...new Set([ips[at], fullName, host])].join(' ')}\n`
      // Without its line, the NameNode would exit if it became active while the name servers are down.
      return ips.length === 1 ? `${ips[at]} ${host}\n` : ''
    })
    const all = await Promise.all(lines)
    return all.includes('') ? '' : all.join('')
  }

  /**
   * Returns the file's new content. A mount does not follow a rename, so one write in place, with
   * padding, replaces all old lines.
   */
  async #write(entries: string): Promise<string> {
    const { runtime, path } = this.#options
    const { disk } = runtime
    const before = (await readText(disk, path)) ?? ''
    const own = (await readText(disk, '/etc/hosts')) ?? ''
    const text = `${own}\n${entries}`.padEnd(before.length, '\n')
    if (text === before) return text
    await withFile(disk, path, 'write', file => file.write(0, new TextEncoder().encode(text)))
    return text
  }

  /** Reads the resolver's files as the NameNode's process sees them. */
  async #isReadByNameNode(written: string): Promise<boolean> {
    const { runtime, path, nameNodePid } = this.#options
    const pid = nameNodePid()
    if (pid === undefined) return false
    const read = (name: string): Promise<string | undefined> =>
      readText(runtime.disk, `/proc/${pid}/root/etc/${name}`).catch((error: unknown) => {
        if (!(error instanceof DiskError)) throw error
        return undefined // The process is exiting. `NameNodeProcess` reports missing rights.
      })
    const [options = '', order = '', seen] = [
      await read('host.conf'),
      await read('nsswitch.conf'),
      await read('hosts'),
    ]
    if (seen === undefined) return false
    this.#readsAllLines = /^\s*multi\s+on\b/im.test(options)
    const sources = /^\s*hosts:([^#\n]*)/m.exec(order)?.[1] ?? 'files'
    const isRead = seen === written && /\bfiles\b/.test(sources)
    if (isRead) this.#warning = undefined
    else {
      this.#warnOnce(
        `the NameNode does not read ${path}, so a takeover needs the name servers. Mount that file as /etc/hosts in the NameNode's container, and keep "files" in the line "hosts:" of its /etc/nsswitch.conf`,
      )
    }
    return isRead
  }

  #warnOnce(text: string): void {
    if (text !== this.#warning) this.#options.runtime.logger.warn({}, text)
    this.#warning = text
  }
}

async function readText(disk: Disk, path: string): Promise<string | undefined> {
  const bytes = await readFile(disk, path, BYTES_MAX)
  return bytes && new TextDecoder().decode(bytes)
}
