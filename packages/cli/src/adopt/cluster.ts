/** Asks the cluster with the account and the settings of a daemon, and holds the lock in ZooKeeper. */
import { ZooKeeperError } from '@baton/client'
import { findLogin } from '@baton/host/access/accounts'
import type { Cluster, Failed, Host, Identity, Lock } from '@baton/setup'
import { openDialog, type Dialog } from '@baton/host/node/programs'
import { CommandFailure } from '@baton/runtime/command-errors'
import type { CliIo } from '../shared/io/cli-io.ts'
import { ZkSession } from '../shared/zookeeper/session.ts'

/** The znode is ephemeral, so it disappears with the command, or half a minute after a kill. */
const LOCK = '/baton-adopt'
/** The id of the last session in which this host took the lock. Hosts may share their name. */
const SESSION_FILE = '/run/baton-adopt.session'
const SESSION_TIMEOUT_MS = 30_000
const PROBE_WITHIN_MS = 120_000

export function openCluster(io: CliIo, host: Host): Cluster & { close(): Promise<void> } {
  let session: ZkSession | undefined
  let sessionServers = ''
  /** The start of a probe takes far more processor time than an answer, so each keeps running. */
  const probes = new Map<string, Promise<Dialog>>()

  /** Root must not read a daemon's files: they can include any file, and scripts come with them. */
  async function openProbe({ part, account, conf, env, cwd, options }: Identity): Promise<Dialog> {
    const login = await findLogin(host, String(account.uid))
    return openDialog([...io.program, ...options, 'adopt', '--probe', part, conf], {
      as: account,
      env: { HOME: login?.home ?? '/', ...env },
      cwd,
      timeoutMs: PROBE_WITHIN_MS,
    })
  }

  async function probe<T>(question: string, identity: Identity): Promise<T | Failed> {
    const key = JSON.stringify(identity)
    const dialog = probes.get(key) ?? openProbe(identity)
    probes.set(key, dialog)
    const answer = await (await dialog).ask(question)
    if (answer.ok) return JSON.parse(answer.value) as T
    return { failure: `as ${identity.user}, ${answer.reason.split('\n').slice(-5).join(' ')}` }
  }

  async function lock(servers: readonly string[], how: 'read' | 'take'): Promise<Lock> {
    const server = servers.join(',')
    if (session?.live === undefined || server !== sessionServers) {
      const options = { server, sessionTimeoutMs: SESSION_TIMEOUT_MS, readOnly: false }
      session ??= new ZkSession(await io.runtime(), options, () => {})
      sessionServers = server
      await session.open(server)
    }
    const { zk } = session
    const { children: znodes } = await zk.getChildren('/')
    if (znodes.includes(LOCK.slice(1))) {
      const { data, stat } = await zk.getData(LOCK)
      const isOfThisHost = String(stat.ephemeralOwner) === (await host.read(SESSION_FILE))
      if (!isOfThisHost) return { holder: Buffer.from(data ?? []).toString(), znodes }
      if (how === 'read' || stat.ephemeralOwner === zk.session?.id) return { znodes }
      // Only one command runs on this host, so the owner is one that was killed.
      await zk.delete(LOCK)
    }
    if (how === 'take') {
      await host.write({ path: SESSION_FILE, text: String(zk.session?.id), mode: 0o600 })
      await zk.create(LOCK, host.name, { mode: 'ephemeral' })
    }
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
          const isExpected = [ZooKeeperError, CommandFailure].some(type => error instanceof type)
          if (isExpected) return { failure: (error as Error).message }
          throw error
        }),
    close: async () => {
      for (const dialog of await Promise.all(probes.values())) dialog.close()
      await session?.close()
    },
  }
}
