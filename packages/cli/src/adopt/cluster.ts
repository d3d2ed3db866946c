/** Asks the cluster with the account and the settings of a daemon, and holds the lock in ZooKeeper. */
import { ZooKeeperError } from '@baton/client'
import type { Cluster, Failed, Host, Identity, Lock } from '@baton/setup'
import type { CliIo } from '../shared/io/cli-io.ts'
import { CommandError } from '../shared/zookeeper/errors.ts'
import { NoServerError, ZkSession } from '../shared/zookeeper/session.ts'

/** The znode is ephemeral, so it disappears with the command, or half a minute after a kill. */
const LOCK = '/baton-adopt'
const SESSION_TIMEOUT_MS = 30_000
const PROBE_WITHIN_MS = 120_000

export function openCluster(io: CliIo, host: Host): Cluster & { close(): Promise<void> } {
  let session: ZkSession | undefined

  /** Root must not read a daemon's files: they can include any file, and scripts come with them. */
  async function probe<T>(question: string, identity: Identity): Promise<T | Failed> {
    const { part, user, account, conf, env, cwd, options } = identity
    const command = [...io.program, ...options, 'adopt', '--probe', question, part, conf]
    const { stdout: entry } = await host.run(['getent', 'passwd', String(account.uid)])
    const home = { HOME: entry.split(':')[5] ?? '/' }
    const ran = await host.run(command, {
      as: account,
      env: { ...home, ...env },
      cwd,
      timeoutMs: PROBE_WITHIN_MS,
    })
    if (ran.code === 0) return JSON.parse(ran.stdout) as T
    return { failure: `as ${user}, ${ran.stderr.trim().split('\n').slice(-5).join(' ')}` }
  }

  async function lock(servers: readonly string[], how: 'read' | 'take'): Promise<Lock> {
    if (session?.live === undefined) {
      const options = {
        server: servers.join(','),
        sessionTimeoutMs: SESSION_TIMEOUT_MS,
        readOnly: false,
      }
      session ??= new ZkSession(await io.runtime(), options, () => {})
      await session.open()
    }
    const { zk } = session
    const { children: znodes } = await zk.getChildren('/')
    if (znodes.includes(LOCK.slice(1))) {
      const { data, stat } = await zk.getData(LOCK)
      const holder = Buffer.from(data ?? []).toString()
      if (holder !== host.name) return { holder, znodes }
      if (how === 'read' || stat.ephemeralOwner === zk.session?.id) return { znodes }
      // Only one command runs on this host, so the owner is one that was killed.
      await zk.delete(LOCK)
    }
    if (how === 'take') await zk.create(LOCK, host.name, { mode: 'ephemeral' })
    return { znodes }
  }

  return {
    view: identity => probe('view', identity),
    trial: identity => probe('trial', identity),
    rollEdits: identity => probe('roll', identity),
    lock: (servers, how) =>
      lock(servers, how)
        // Another host may have taken or released the lock between two requests.
        .catch((error: unknown) => {
          if (error instanceof ZooKeeperError) return lock(servers, how)
          throw error
        })
        .catch((error: unknown) => {
          const isExpected = [ZooKeeperError, NoServerError, CommandError].some(
            type => error instanceof type,
          )
          if (isExpected) return { failure: (error as Error).message }
          throw error
        }),
    close: async () => session?.close(),
  }
}
