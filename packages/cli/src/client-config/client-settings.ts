/**
 * The settings that `baton client-config` recommends for HDFS clients. They follow from how the
 * client of Hadoop 2.10 to 3.5 behaves; deploy/clients.md explains them to operators.
 *
 * - A host without power sends no reset, so only a timeout ends a call to it. The timeout is a
 *   little longer than a failover, so that the client finds the other NameNode active at once. With
 *   a shorter one, the client would return to the dead host, where its threads wait for the connect
 *   timeout one after the other (`Client.Connection.setupIOstreams` is synchronized).
 * - A call that times out is repeated with the same call id, and the NameNode's retry cache keeps
 *   it from running twice. A NameNode that is only busy therefore causes no error.
 * - The timeout is not set with `ipc.client.rpc-timeout.ms`, because `DFSOutputStream.completeFile`
 *   also takes that key as its deadline: after a longer wait, `close()` fails if the DataNodes have
 *   not yet reported the last block. With pings off, `Client.getTimeout` uses the ping interval as
 *   the timeout of calls to a NameNode, and `close()` has no deadline.
 */
import {
  CONTROLLER_KEYS,
  getNameNodeIds,
  isKerberosOn,
  promoteKeys,
  suffixed,
  type Configuration,
} from '@baton/hadoop'

export interface ClientSetting {
  readonly key: string
  readonly value: string
  readonly reason: string
}

export interface SettingsGroup {
  /** The lines of the comment above the group's settings. */
  readonly heading: readonly string[]
  readonly settings: readonly ClientSetting[]
}

/** How long after the session timeout another NameNode is usually active. */
export const ACTIVATION_MS = 2_000
/** How much longer a failover takes if the dead host also led the coordination service. */
const LEADER_ELECTION_MS = 1_500
/** With a shorter timeout, ordinary pauses of a NameNode would make clients repeat their calls. */
const CALL_TIMEOUT_MIN_MS = 5_000
const SLEEP_MS = 500
/** The attempts last about 14 minutes, because Hadoop's backoff overflows and skips some sleeps. */
const ATTEMPTS = 2_000

const PROVIDERS = 'org.apache.hadoop.hdfs.server.namenode.ha'

/** Returns the settings for the clients of a nameservice. Throws `ConfigurationError`. */
export function clientSettings(conf: Configuration, nameservice: string): readonly SettingsGroup[] {
  return [
    {
      heading: ['For core-site.xml, with the same values as on this host.'],
      settings: coreSettings(conf, nameservice),
    },
    {
      heading: [`For hdfs-site.xml: how to find ${nameservice}.`],
      settings: addressSettings(conf, nameservice),
    },
    {
      heading: [
        'For hdfs-site.xml: how soon a client leaves a dead host.',
        'NOT FOR DAEMONS: NameNodes, DataNodes, controllers and YARN use these keys for their own calls.',
        'NOT FOR LONG CALLS such as dfsadmin -saveNamespace, or -du and -count on a huge directory,',
        'which would fail or be repeated. Run those with -D ipc.client.ping=true.',
      ],
      settings: timeoutSettings(sessionTimeoutMs(conf, nameservice)),
    },
    {
      heading: [
        'For hdfs-site.xml: how long a client keeps trying. DataNodes also read the last of these keys.',
      ],
      settings: RETRY_SETTINGS,
    },
  ].filter(({ settings }) => settings.length > 0)
}

/** Returns the longest session timeout among the controllers of the nameservice. */
export function sessionTimeoutMs(conf: Configuration, nameservice: string): number {
  const views = getNameNodeIds(conf, nameservice).map(id => promoteKeys(conf, nameservice, id))
  return Math.max(...views.map(view => view.read(CONTROLLER_KEYS.sessionTimeoutMs)))
}

function setting(key: string, value: string | number, reason: string): ClientSetting {
  return { key, value: String(value), reason }
}

/** Returns the setting with this host's value, or nothing if the key has no value. */
function copied(conf: Configuration, key: string, reason: string): readonly ClientSetting[] {
  const value = conf.getTrimmed(key) ?? ''
  return value === '' ? [] : [setting(key, value, reason)]
}

function coreSettings(conf: Configuration, nameservice: string): readonly ClientSetting[] {
  const isDefault = conf.getTrimmed('fs.defaultFS')?.replace(/\/$/, '') === `hdfs://${nameservice}`
  const defaultFs = copied(conf, 'fs.defaultFS', 'A path without a host is in this nameservice.')
  const kerberos = [
    ...copied(conf, 'hadoop.security.authentication', 'The NameNodes require a login.'),
    ...copied(conf, 'hadoop.rpc.protection', 'The protection that the NameNodes require.'),
  ]
  return [...(isDefault ? defaultFs : []), ...(isKerberosOn(conf) ? kerberos : [])]
}

function addressSettings(conf: Configuration, nameservice: string): readonly ClientSetting[] {
  const listKey = suffixed('dfs.ha.namenodes', nameservice)
  const ids = getNameNodeIds(conf, nameservice)
  if (ids.length === 0) throw conf.problem(listKey, 'list the NameNodes, such as nn1,nn2')
  const addresses = ids.flatMap(id => {
    const key = suffixed('dfs.namenode.rpc-address', nameservice, id)
    const found = copied(conf, key, `The address of ${id}.`)
    if (found.length === 0) throw conf.problem(key, `set it to the host:port of ${id}`)
    return found
  })
  const kerberos = [
    ...copied(conf, 'dfs.namenode.kerberos.principal', 'The principal of the NameNodes.'),
    ...copied(conf, 'dfs.data.transfer.protection', 'The protection that the DataNodes require.'),
  ]
  return [
    setting('dfs.nameservices', nameservice, 'Add any other nameservices that the client uses.'),
    setting(listKey, ids.join(','), 'The NameNodes, in the order in which a client tries them.'),
    ...addresses,
    proxyProvider(conf, nameservice),
    ...(isKerberosOn(conf) ? kerberos : []),
  ]
}

/**
 * Keeps a provider that the cluster has chosen, such as the one for Observer NameNodes. The hedging
 * provider is replaced: it does not help a connected client, and repeats calls under a new call id
 * in older releases, so that the retry cache does not recognize them.
 */
function proxyProvider(conf: Configuration, nameservice: string): ClientSetting {
  const key = suffixed('dfs.client.failover.proxy.provider', nameservice)
  const usual = `${PROVIDERS}.ConfiguredFailoverProxyProvider`
  const chosen = conf.getTrimmed(key) ?? ''
  return ['', usual, `${PROVIDERS}.RequestHedgingProxyProvider`].includes(chosen)
    ? setting(key, usual, 'Tries the NameNodes in turn until one is active.')
    : setting(key, chosen, 'The provider that this cluster has chosen.')
}

function timeoutSettings(sessionMs: number): readonly ClientSetting[] {
  const timeoutMs = Math.max(CALL_TIMEOUT_MIN_MS, sessionMs + ACTIVATION_MS + LEADER_ELECTION_MS)
  return [
    setting(
      'ipc.client.ping',
      'false',
      'Without pings, ipc.ping.interval is the timeout of a call to a NameNode.',
    ),
    setting(
      'ipc.ping.interval',
      timeoutMs,
      `Try the next NameNode after ${timeoutMs / 1000} s of silence, when a failover is usually complete.`,
    ),
    setting(
      'ipc.client.rpc-timeout.ms',
      0,
      'Any other value is also a deadline for closing a file, which a failover would exceed.',
    ),
    setting(
      'ipc.client.connect.timeout',
      500,
      'A new connection to a dead host fails after half a second instead of 20 s.',
    ),
  ]
}

const RETRY_SETTINGS: readonly ClientSetting[] = [
  setting(
    'dfs.client.failover.sleep.max.millis',
    SLEEP_MS,
    'Sleep about half a second between two attempts instead of up to 22 s.',
  ),
  setting(
    'dfs.client.failover.max.attempts',
    ATTEMPTS,
    'With such short sleeps, this many attempts outlast a failover of ten minutes.',
  ),
  setting(
    'dfs.client.retry.max.attempts',
    ATTEMPTS,
    'Wait just as long for an active NameNode to leave startup safe mode.',
  ),
  setting(
    'dfs.client.block.write.locateFollowingBlock.retries',
    8,
    'Wait 100 s instead of 12 s until the DataNodes have reported a new block to the NameNode.',
  ),
  setting(
    'dfs.datanode.socket.write.timeout',
    900_000,
    'A flush that needs a new block waits 15 minutes for a NameNode instead of 8.',
  ),
]
