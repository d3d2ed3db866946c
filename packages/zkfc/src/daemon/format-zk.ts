import { wasCreated, ZooKeeper, ZooKeeperError } from '@baton/client'
import type { ACL, SessionState } from '@baton/client'
import { formatAddress, parentDirectory, within } from '@baton/runtime'
import type { Runtime } from '@baton/runtime'
import { namedIn } from '../core/session/active-breadcrumb.ts'
import { zooKeeperAccess } from '../config/config.ts'
import type { ZkfcConfig } from '../config/config.ts'
import { describeForeign, SEPARATE_CLUSTERS } from '../core/election/election-owner.ts'
import { ACL_REFUSALS } from '../core/session/zk-results.ts'
import type { NodeRef } from '../core/inputs-and-effects.ts'
import { EXIT_NO_SERVICE, zooKeeperUnreachable } from './start-checks.ts'
import { StartError } from '../config/start-error.ts'
import { CRUMB_NAME, findOwner, LOCK_NAME, readIfAllowed } from '../zookeeper/election-znodes.ts'
import { isOneHost } from '../zookeeper/znode-spelling.ts'

/*
 * `zkfc -formatZK` (Java: ZKFailoverController.formatZK, ActiveStandbyElector.ensureParentZNode).
 *
 * | the parent znode | option          | result                                                  |
 * | is missing       | any             | it and its ancestors are created; exit 0                |
 * | exists           | -force          | it is deleted recursively and created again; exit 0     |
 * | exists           | -nonInteractive | it is left unchanged, with a message; exit 2            |
 * | exists           | none            | a prompt: yes acts as -force; no or end of input exit 2 |
 *
 * Unlike Hadoop, the command warns and prompts again in two cases: a controller holds the lock, or
 * our NameNodes are recorded under another nameservice, which suggests that ours is misspelt.
 * -force continues in both cases. -nonInteractive stops in the second case, because the new znode
 * would start a second election for the same NameNodes. No option takes the lock away from a
 * NameNode that may belong to another cluster.
 *
 * An ancestor that already exists gets the configured ACL if its ACL differs.
 */
export interface FormatOptions {
  readonly force: boolean
  readonly interactive: boolean
  /** Asks whether to delete the znode's contents. Resolves to false for "no" or without input. */
  readonly confirm: (parentPath: string) => Promise<boolean>
  /** Asks the operator a yes-or-no question. Resolves to false for "no" or without input. */
  readonly ask: (question: string) => Promise<boolean>
  /**
   * The configured NameNodes. Their addresses are used to detect that they already take part in the
   * election of another nameservice.
   */
  readonly nodes: readonly NodeRef[]
  /** Prints a message for the operator. */
  readonly tell?: (text: string) => void
}

export type FormatResult = 'formatted' | 'denied'

type Io = Pick<Runtime, 'clock' | 'random' | 'network' | 'logger'>

const ACL_TRIES_MAX = 3

export async function formatZk(
  runtime: Io,
  config: ZkfcConfig,
  options: FormatOptions,
): Promise<FormatResult> {
  const client = await connect(runtime, config)
  try {
    const { parentPath } = config
    if ((await client.exists(parentPath)) !== undefined) {
      if (!(await mayClear(runtime, client, config, options))) return 'denied'
      await clearParent(client, parentPath)
    } else if (!(await mayBegin(runtime, client, parentPath, options))) return 'denied'
    await ensureParent(client, config)
    runtime.logger.info({ path: parentPath }, `Successfully created ${parentPath} in ZK.`)
    return 'formatted'
  } catch (error) {
    if (!(error instanceof ZooKeeperError)) throw error
    const why = ACL_REFUSALS[error.codeName]
    const more = why === undefined ? '' : `: ${why}`
    throw new StartError(1, `could not format ${config.parentPath}: ${error.message}${more}`)
  } finally {
    await client.close()
  }
}

/**
 * Creates the election's parent znode as soon as ZooKeeper is reachable. It is for a controller
 * that runs unattended, with no operator to run `-formatZK`. If the znode was missing because
 * ZooKeeper lost its data, the controller still notices that later: the new znode has never had
 * children.
 */
export async function formatUnattended(
  runtime: Io,
  config: ZkfcConfig,
  nodes: readonly NodeRef[],
  signal: AbortSignal,
): Promise<void> {
  const no = (): Promise<boolean> => Promise.resolve(false)
  const tell = (text: string): void => runtime.logger.debug({}, text)
  const options = { force: false, interactive: false, confirm: no, ask: no, nodes, tell }
  for (let hasWarned = false; ; hasWarned = true) {
    signal.throwIfAborted()
    try {
      await formatZk(runtime, config, options)
      return
    } catch (error) {
      if (!(error instanceof StartError) || error.exitCode !== EXIT_NO_SERVICE) throw error
      if (hasWarned) continue
      runtime.logger.warn({}, `waiting for the coordination service at ${config.quorum}`)
    }
  }
}

/** Opens a session. Rejects with exit code 6 if it does not connect within the session timeout. */
async function connect(runtime: Io, config: ZkfcConfig): Promise<ZooKeeper> {
  const { sessionTimeoutMs } = config
  const client = new ZooKeeper({ runtime, ...zooKeeperAccess(config), sessionTimeoutMs })
  const settled = new Promise<SessionState>(resolve => {
    client.onState(state => (state === 'connected' || state === 'authFailed') && resolve(state))
  })
  const state = await within(runtime.clock, sessionTimeoutMs, settled)
  if (state === 'connected') return client
  client.detach()
  if (state === undefined) throw zooKeeperUnreachable(config)
  const what = config.sasl === undefined ? 'an entry of ha.zookeeper.auth' : 'the login'
  throw new StartError(1, `ZooKeeper refused ${what}`)
}

async function mayClear(
  runtime: Io,
  client: ZooKeeper,
  { parentPath, sharedEdits }: ZkfcConfig,
  options: FormatOptions,
): Promise<boolean> {
  const lockPath = `${parentPath}/${LOCK_NAME}`
  const isLocked = (await client.exists(lockPath)) !== undefined
  const ours = { nameNodes: options.nodes, sharedEdits }
  const query = { parentPath, ours, znode: isLocked ? LOCK_NAME : CRUMB_NAME }
  const { named, foreign } = await findOwner(runtime, client, query)
  const [node] = named
  if (foreign)
    options.tell?.(`WARNING: ${describeForeign(foreign, parentPath)}. ${SEPARATE_CLUSTERS}`)
  if (foreign && isLocked) {
    options.tell?.(
      'Nothing was changed, because the controller of that NameNode holds the lock. If it belongs ' +
        'to this cluster, stop it, wait until its session has expired, and try again',
    )
    return false
  }
  if (!options.force && !options.interactive) {
    options.tell?.(`${parentPath} exists; nothing was changed; -force clears it`)
    return false
  }
  const holder = node ? `${node.namenodeId} (${formatAddress(node)})` : 'an unknown NameNode'
  if (isLocked) {
    options.tell?.(
      `WARNING: the failover controller of ${holder} holds the lock ${lockPath}. Clearing it ` +
        'takes the lock away: a failover may follow, and the old active NameNode would not be ' +
        'fenced, because the breadcrumb is deleted too. Stop the failover controllers first',
    )
  }
  if (options.force) return true
  if (!(await options.confirm(parentPath))) return false
  return !isLocked || options.ask(`Take the lock from the controller of ${holder}?`)
}

/** Asks for confirmation if another nameservice's breadcrumb names one of our NameNodes. */
async function mayBegin(
  runtime: Io,
  client: ZooKeeper,
  parentPath: string,
  options: FormatOptions,
): Promise<boolean> {
  const above = parentDirectory(parentPath)
  if ((await client.exists(above)) === undefined) return true
  const { children } = await client.getChildren(above)
  for (const nameservice of children) {
    const path = `${above === '/' ? '' : above}/${nameservice}/${CRUMB_NAME}`
    const [named] = namedIn((await readIfAllowed(client, path)).data)
    if (named === undefined) continue
    const onPort = options.nodes.filter(({ port }) => port === named.port)
    const isOurs = await Promise.all(onPort.map(({ host }) => isOneHost(runtime, host, named.host)))
    if (!isOurs.includes(true)) continue
    const address = formatAddress(named)
    options.tell?.(
      `WARNING: ${address}, one of the NameNodes here, is or was last active under the nameservice ` +
        `${nameservice}, and ${parentPath} does not exist. Is dfs.nameservices misspelt? A second ` +
        'znode for the same NameNodes can make two of them active',
    )
    if (options.force) return true
    if (options.interactive) return options.ask(`Create ${parentPath} anyway?`)
    options.tell?.(`${parentPath} was not created; use -force to create it anyway`)
    return false
  }
  return true
}

async function clearParent(client: ZooKeeper, parentPath: string): Promise<void> {
  try {
    await client.deleteRecursive(parentPath)
  } catch (error) {
    if (!(error instanceof ZooKeeperError)) throw error
    throw new StartError(1, `Unable to clear zk parent znode: ${error.message}`)
  }
}

async function ensureParent(client: ZooKeeper, { parentPath, acl }: ZkfcConfig): Promise<void> {
  const parts = parentPath.split('/').filter(part => part !== '')
  let path = ''
  for (const part of parts) {
    path += `/${part}`
    const isNew = await wasCreated(client.create(path, new Uint8Array(0), { acl }))
    if (!isNew) await ensureAcl(client, path, acl)
  }
}

async function ensureAcl(client: ZooKeeper, path: string, wanted: readonly ACL[]): Promise<void> {
  for (let left = ACL_TRIES_MAX; ; left -= 1) {
    const { acl, stat } = await client.getACL(path)
    if (sameSet(acl, wanted)) return
    try {
      await client.setACL(path, wanted, stat.aversion)
      return
    } catch (error) {
      const changed = error instanceof ZooKeeperError && error.codeName === 'badVersion'
      if (!changed || left <= 1) throw error
    }
  }
}

function sameSet(a: readonly ACL[], b: readonly ACL[]): boolean {
  const text = (acl: ACL): string => `${acl.id.scheme}:${acl.id.id}:${acl.perms}`
  const wanted = new Set(b.map(text))
  return new Set(a.map(text)).size === wanted.size && a.every(acl => wanted.has(text(acl)))
}
