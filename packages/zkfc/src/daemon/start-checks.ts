import {
  automaticFailoverKey,
  ConfigurationError,
  HAServiceProtocol,
  isAutomaticFailoverEnabled,
  nameNodeIdentity,
  openKerberosService,
  promoteKeys,
  requireOffered,
  QJournalProtocol,
  ZKFCProtocol,
} from '@baton/hadoop'
import type { Configuration, Identity, KerberosService } from '@baton/hadoop'
import { isLoopback, formatAddress, NetworkError, parentDirectory } from '@baton/runtime'
import type { Address, Runtime } from '@baton/runtime'
import { BadFencingConfigurationError, FENCING_METHODS_KEY, NodeFencer } from '../fencing/index.ts'
import { createOtherTargets, createTarget } from '../config/ha-service-target.ts'
import type { HaServiceTarget, Targets } from '../config/ha-service-target.ts'
import type { FailoverSettings } from '../core/settings.ts'
import type { ZkfcConfig } from '../config/config.ts'
import { LOCK_NAME } from '../zookeeper/election-znodes.ts'
import { SecondInstanceError } from '../storage/session-store.ts'
import { limitsOfHang } from '../core/zkfc-keys.ts'
import { StartError } from '../config/start-error.ts'

/*
 * The start checks, in Java's order, and their exit codes (ZKFailoverController.doRun):
 *
 * | code | reason                                                                  |
 * | 1    | anything else: configuration, second instance, RPC port, fatal error    |
 * | 3    | the parent znode does not exist                                         |
 * | 4    | fencing is not configured, or wrongly                                   |
 * | 5    | automatic failover is not enabled                                       |
 * | 6    | ZooKeeper cannot be reached                                             |
 */

export async function resolveTargets(
  conf: Configuration,
  identity: Identity,
  runtime: Runtime,
): Promise<Targets> {
  const { nameserviceId, namenodeId } = identity
  const surfaces = ['rpc', 'rpcServer'] as const
  requireOffered(promoteKeys(conf, nameserviceId, namenodeId), surfaces)
  const local = await createTarget(conf, identity, runtime.network)
  if (!isAutomaticFailoverEnabled(conf, nameserviceId)) {
    const key = automaticFailoverKey(conf, nameserviceId)
    throw new StartError(
      5,
      `Automatic failover is not enabled for ${local.name}. Please ensure that automatic ` +
        'failover is enabled in the configuration before running the ZK failover controller.\n' +
        conf.describe(key, 'set it to true in hdfs-site.xml'),
    )
  }
  return { local, others: await createOtherTargets(conf, identity, runtime.network) }
}

/**
 * Logs in to Kerberos as the NameNode's principal. The service tickets for the other NameNodes are
 * fetched in advance, so that a failover works even if the KDC is down.
 */
export function logIn(
  { local, others }: Targets,
  runtime: Runtime,
  isPatient: boolean,
  journalNodes: readonly Address[] = [],
): Promise<KerberosService | undefined> {
  return openKerberosService({
    isPatient,
    conf: local.conf,
    runtime,
    ...nameNodeIdentity(local.conf),
    webUrls: [local, ...others].map(({ web }) => web),
    peers: [
      ...[local, ...others].flatMap(({ address, healthAddress, zkfcAddress }) => [
        { protocol: HAServiceProtocol.name, address },
        { protocol: HAServiceProtocol.name, address: healthAddress },
        { protocol: ZKFCProtocol.name, address: zkfcAddress },
      ]),
      ...journalNodes.map(address => ({ protocol: QJournalProtocol.name, address })),
    ],
  })
}

export const EXIT_NO_SERVICE = 6

export function zooKeeperUnreachable(config: ZkfcConfig): StartError {
  return new StartError(
    EXIT_NO_SERVICE,
    `Unable to start failover controller. Unable to connect to ZooKeeper quorum at ` +
      `${config.quorum}. Please check the configured value for ha.zookeeper.quorum and ensure ` +
      'that ZooKeeper is running.',
  )
}

/**
 * Builds the error for a missing parent znode of the election. `siblings` are the other
 * nameservices that do have a parent znode. If there are any, our nameservice id is probably
 * misspelled. `-formatZK` would then be harmful, because it would create a second election for the
 * same NameNodes.
 */
export function parentMissing(
  conf: Configuration,
  config: ZkfcConfig,
  siblings: readonly string[],
): StartError {
  const key = conf.has('dfs.nameservice.id') ? 'dfs.nameservice.id' : 'dfs.nameservices'
  const format = 'Run with -formatZK flag to initialize ZooKeeper.'
  const above = parentDirectory(config.parentPath)
  const advice =
    siblings.length === 0
      ? format
      : `Below ${above} there is ${siblings.join(', ')}. Is the name misspelt? ` +
        `${conf.describe(key, 'names it')}.\nOnly if the nameservice is new: ${format}`
  return new StartError(
    3,
    'Unable to start failover controller. Parent znode does not exist.\n' +
      `There is no ${config.parentPath} at ${config.quorum}. ${advice}`,
  )
}

/**
 * Creates a fencer for each NameNode of the nameservice, using the keys that have that NameNode's
 * suffix. As in Hadoop, the start fails if no fencing is configured for our own NameNode. If none
 * is configured for another NameNode, there is only a warning. That NameNode is either an observer,
 * which needs no fencing, or its own controller will refuse to start.
 */
export function createFencers(
  targets: Targets,
  runtime: Runtime,
  environment: Readonly<Record<string, string>>,
): Map<string, NodeFencer> {
  const fencers = new Map<string, NodeFencer>()
  for (const target of [targets.local, ...targets.others]) {
    const { namenodeId } = target.ref
    try {
      const surroundings = { environment, namenodeId }
      fencers.set(namenodeId, NodeFencer.create(target.conf, runtime, surroundings))
    } catch (error) {
      if (!(error instanceof BadFencingConfigurationError)) throw error
      if (target === targets.local) {
        throw new StartError(
          4,
          `Fencing is not configured for ${target.name}.\n` +
            `You must configure a fencing method before using automatic failover.\n${error.message}`,
          FENCING_METHODS_KEY,
        )
      }
      const text = `${namenodeId} has no valid fencing configuration, which is acceptable only for an observer`
      runtime.logger.warn({ namenodeId }, `${text}: ${error.message}`)
    }
  }
  return fencers
}

const HADOOP_HEALTH_TIMEOUT_MS = 45_000

export function buildFailoverSettings(
  config: ZkfcConfig,
  targets: Targets,
  journalNodeCount = 0,
): FailoverSettings {
  const { local, others } = targets
  return {
    ...config,
    local: local.ref,
    localName: local.name,
    others: others.map(target => target.ref),
    // If the operator has set a health timeout below Hadoop's default, it applies even to a
    // NameNode that is busy. So the limits for hung and busy NameNodes are shortened to fit.
    ...limitsOfHang(config),
    busyLimitMs: config.healthTimeoutMs < HADOOP_HEALTH_TIMEOUT_MS ? 0 : config.busyLimitMs,
    leaseMs: journalNodeCount === 0 ? 0 : config.leaseMs,
    journalNodeCount,
    rollsEdits: config.rollsEdits && journalNodeCount > 0,
    sharedEditsFenced: config.sharedEdits.startsWith('qjournal://'),
    threadDumps: config.threadDumpTimeoutMs > 0 && config.threadDumpBytesMax > 0,
    lockPath: `${config.parentPath}/${LOCK_NAME}`,
  }
}

const ANY_ADDRESS = 'dfs.namenode.rpc-bind-host to 0.0.0.0'

const BIND_FAILURES: Readonly<Record<string, (address: Address) => string>> = {
  EADDRINUSE: address =>
    `port ${address.port} (dfs.ha.zkfc.port) is in use by another process (${formatAddress(address)})`,
  EADDRNOTAVAIL: ({ host }) =>
    `${host} is the NameNode's configured address, but not an address of this host. If dfs.ha.namenode.id ` +
    `names the NameNode of another host, correct that key. Behind NAT or in a container, set ${ANY_ADDRESS}`,
  ENOTFOUND: ({ host }) =>
    `${host} does not resolve here: correct dfs.namenode.rpc-address or the name service`,
}

/**
 * Returns a warning if the controller listens on a loopback address, because other hosts then
 * cannot reach it to request a failover. This happens easily. Like Hadoop's controller, it binds to
 * its NameNode's host name, and many systems map their own name to loopback in /etc/hosts.
 */
export function loopbackWarning({ local, others }: Targets): string | undefined {
  const isOnLoopback = ({ name }: HaServiceTarget): boolean =>
    isLoopback(/\/\[?([^\]]+)\]?:\d+$/.exec(name)?.[1] ?? '')
  const isBoundElsewhere = ['servicerpc', 'rpc'].some(
    kind => (local.conf.getTrimmed(`dfs.namenode.${kind}-bind-host`) ?? '') !== '',
  )
  if (isBoundElsewhere || !isOnLoopback(local) || others.every(isOnLoopback)) return undefined
  return (
    `${local.address.host} is a loopback address here, so other hosts cannot reach this controller ` +
    `and cannot ask it for a failover: correct /etc/hosts, or set ${ANY_ADDRESS}`
  )
}

/**
 * Returns a warning if the shared edits are not on JournalNodes. A NameNode must then be fenced
 * even if its process is known to be gone.
 */
export function sharedEditsWarning({
  sharedEdits,
}: Pick<ZkfcConfig, 'sharedEdits'>): string | undefined {
  if (sharedEdits !== '') return undefined
  return (
    'dfs.namenode.shared.edits.dir is not set; check whether the key is misspelt. The controller' +
    ' skips the fencing of a dead NameNode only if this key names JournalNodes. Until it does, a' +
    ' failover has to run the fencing methods even if the old active NameNode has exited'
  )
}

/**
 * Returns a warning if the lease is too long, or cannot be used. `isJournalKnown` is true if
 * JournalNodes hold the shared edits, which the lease requires.
 */
export function leaseWarning(
  { leaseMs, writeTxnsMs }: Pick<ZkfcConfig, 'leaseMs' | 'writeTxnsMs'>,
  isJournalKnown: boolean,
): string | undefined {
  const limitMs = Math.floor((writeTxnsMs * 2) / 3)
  if (leaseMs === 0 || (isJournalKnown && leaseMs <= limitMs)) return undefined
  if (isJournalKnown) {
    return (
      `baton.zkfc.lease.ms is ${leaseMs}, but a NameNode that cannot write exits after ` +
      `${writeTxnsMs} ms (dfs.qjournal.write-txns.timeout.ms), so this lease mostly delays a ` +
      `takeover. Set it to at most ${limitMs}, or raise that timeout`
    )
  }
  return (
    'no JournalNodes hold the shared edits: if the host of the active NameNode is cut off, another ' +
    'NameNode takes over only if a fencing method succeeds'
  )
}

/** Converts an error to a message with Hadoop's exit code. Rethrows programming errors. */
export function asStartError(error: unknown): StartError {
  if (error instanceof StartError) return error
  const hasMessage = error instanceof ConfigurationError || error instanceof SecondInstanceError
  if (hasMessage) return new StartError(1, error.message)
  if (error instanceof NetworkError) {
    const { code, address, message } = error
    const why = BIND_FAILURES[code]?.(address) ?? message
    return new StartError(1, `Problem binding the RPC port: ${why}`)
  }
  throw error
}
