/**
 * The settings that `baton client-config` recommends for HDFS clients. They follow from how the
 * client of Hadoop 2.10 to 3.5 behaves; deploy/manual/clients.md explains them to operators.
 *
 * No setting shortens the timeout of a call. A call that times out is repeated, and a NameNode that
 * waits for its edit log confirms a repeated call before the change is safe. The settings only
 * shorten the time that a client spends between two attempts.
 */
import { getNameNodeIds, getNameServiceIds, isKerberosOn, suffixed } from '@baton/hadoop'
import type { Configuration } from '@baton/hadoop'
import type { FastVariant } from './fast-variant.ts'

export interface ClientSetting {
  readonly key: string
  readonly value: string
  readonly reason: string
}

export interface SettingsGroup {
  /** The paragraphs of the comment above the group's settings. */
  readonly heading: readonly string[]
  readonly settings: readonly ClientSetting[]
}

/** What the clients of a nameservice connect to. */
type Servers = 'NameNodes' | 'Routers'

const PROVIDERS = 'org.apache.hadoop.hdfs.server.namenode.ha'
const USUAL_PROVIDER = `${PROVIDERS}.ConfiguredFailoverProxyProvider`
/** Hadoop's default for how long a NameNode recognizes a repeated call. */
const RETRY_CACHE_MS = 600_000

/**
 * Returns the settings for the clients of a nameservice, with the pings of the fast variant if it is
 * given. Throws `ConfigurationError`.
 */
export function clientSettings(
  conf: Configuration,
  nameservice: string,
  fast: FastVariant | undefined,
  servers: Servers = 'NameNodes',
): readonly SettingsGroup[] {
  const core = coreSettings(conf, nameservice, servers)
  const obstacle = whyNoQuickRetries(conf, nameservice, servers)
  return [
    ...(core.length === 0
      ? []
      : [
          { heading: ['For core-site.xml, with the same values as on this host.'], settings: core },
        ]),
    {
      heading: [`For hdfs-site.xml: how to find ${nameservice}.`],
      settings: addressSettings(conf, nameservice, servers),
    },
    {
      heading: [
        'For the hdfs-site.xml of applications, not of daemons: how long a client waits for an answer. Do not lower ipc.client.rpc-timeout.ms. Give a call of over two minutes, such as a huge -count, the value 0, or it is repeated at every other attempt.',
      ],
      settings: pingSettings(fast, servers),
    },
    obstacle === undefined
      ? {
          heading: [
            'For the hdfs-site.xml of applications, not of daemons: how soon and how long a client tries again.',
          ],
          settings: RETRY_SETTINGS,
        }
      : {
          heading: [`Leave the retries of the clients at Hadoop's defaults. ${obstacle}`],
          settings: [],
        },
  ]
}

function setting(key: string, value: string | number, reason: string): ClientSetting {
  return { key, value: String(value), reason }
}

/** Returns the setting with this host's value, or nothing if the key has no value. */
function copied(conf: Configuration, key: string, reason: string): readonly ClientSetting[] {
  const value = conf.getTrimmed(key) ?? ''
  return value === '' ? [] : [setting(key, value, reason)]
}

function coreSettings(
  conf: Configuration,
  nameservice: string,
  servers: Servers,
): readonly ClientSetting[] {
  const isDefault = conf.getTrimmed('fs.defaultFS')?.replace(/\/$/, '') === `hdfs://${nameservice}`
  const defaultFs = copied(conf, 'fs.defaultFS', 'A path without a host is in this nameservice.')
  const kerberos = [
    ...copied(conf, 'hadoop.security.authentication', `The ${servers} require a login.`),
    ...copied(conf, 'hadoop.rpc.protection', `The protection that the ${servers} require.`),
  ]
  return [...(isDefault ? defaultFs : []), ...(isKerberosOn(conf) ? kerberos : [])]
}

function addressSettings(
  conf: Configuration,
  nameservice: string,
  servers: Servers,
): readonly ClientSetting[] {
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
    setting(
      'dfs.nameservices',
      getNameServiceIds(conf).join(','),
      'A client finds only the nameservices in this list. Add any others that it uses.',
    ),
    setting(listKey, ids.join(','), `The ${servers} of this nameservice.`),
    ...addresses,
    proxyProvider(conf, nameservice, servers),
    ...(isKerberosOn(conf) ? kerberos : []),
  ]
}

/**
 * Keeps a provider that the cluster has chosen, such as the one for Observer NameNodes. The hedging
 * provider is replaced: it does not help a connected client, and repeats calls under a new call id
 * in older releases of Hadoop, so that the retry cache does not recognize them.
 */
function proxyProvider(conf: Configuration, nameservice: string, servers: Servers): ClientSetting {
  const key = suffixed('dfs.client.failover.proxy.provider', nameservice)
  const chosen = conf.getTrimmed(key) ?? ''
  return ['', USUAL_PROVIDER, `${PROVIDERS}.RequestHedgingProxyProvider`].includes(chosen)
    ? setting(key, USUAL_PROVIDER, `Tries the ${servers} in turn until one is active.`)
    : setting(key, chosen, 'The provider that this cluster has chosen.')
}

/** Returns the reason why more attempts than Hadoop's 15 would do harm, or undefined. */
function whyNoQuickRetries(
  conf: Configuration,
  nameservice: string,
  servers: Servers,
): string | undefined {
  if (servers === 'Routers') return 'Behind a Router, a repeated call could run twice.'
  if (proxyProvider(conf, nameservice, servers).value !== USUAL_PROVIDER) {
    return (
      'This cluster has chosen its own proxy provider. The one for Observer reads spends all its ' +
      'attempts on an Observer that does not answer, so more attempts would only prolong the wait.'
    )
  }
  const hasRetryCache =
    conf.getBoolean('dfs.namenode.enable.retrycache', true) &&
    conf.getInt('dfs.namenode.retrycache.expirytime.millis', RETRY_CACHE_MS) >= RETRY_CACHE_MS
  if (hasRetryCache) return undefined
  return (
    'The retry cache of the NameNodes is off or shorter than ten minutes, so a late repetition ' +
    'of a call could run twice.'
  )
}

/** The defaults are printed too, so that they replace a short timeout in the user's file. */
function pingSettings(fast: FastVariant | undefined, servers: Servers): readonly ClientSetting[] {
  const interval = 'ipc.ping.interval'
  return [
    setting(
      'ipc.client.ping',
      'true',
      "Hadoop's default. Without pings, the next key is a timeout.",
    ),
    fast === undefined
      ? setting(
          interval,
          60_000,
          servers === 'Routers'
            ? "Hadoop's default."
            : "Hadoop's default. For a shorter wait, see baton client-config --fast.",
        )
      : setting(
          interval,
          fast.pingIntervalMs,
          'The kernel notices a dead host by the pings that it does not acknowledge.',
        ),
  ]
}

/**
 * The settings for a client's retries. With them, a client keeps trying for 7 minutes if the
 * NameNodes refuse connections, and for 9 minutes if their hosts are silent. Hadoop's defaults give
 * 3 and 8 minutes. The retries end before the NameNode's retry cache forgets the call. These totals
 * allow for an overflow in Hadoop's backoff, which makes some of the 100 sleeps short.
 */
const RETRY_SETTINGS: readonly ClientSetting[] = [
  setting(
    'ipc.client.connect.timeout',
    1000,
    'A new connection to a dead host fails after 1 s instead of 20 s.',
  ),
  setting(
    'ipc.client.connect.max.retries.on.timeouts',
    920,
    'A server without a standby still gets 15 minutes to accept a connection.',
  ),
  setting(
    'dfs.client.failover.sleep.base.millis',
    100,
    'Sleep 0.2 s instead of 1 s before the third attempt. Each further sleep is twice as long.',
  ),
  setting(
    'dfs.client.failover.sleep.max.millis',
    5000,
    'The longest sleep between two attempts is about 5 s instead of 15 s.',
  ),
  setting(
    'dfs.client.failover.max.attempts',
    100,
    "While no NameNode is active, the attempts last longer than with Hadoop's defaults, but under ten minutes.",
  ),
  setting(
    'dfs.client.retry.max.attempts',
    100,
    'Wait just as long for an active NameNode to leave startup safe mode.',
  ),
  setting(
    'dfs.client.block.write.locateFollowingBlock.retries',
    8,
    'Wait 100 s instead of 12 s until the DataNodes have reported a new block to the NameNode.',
  ),
]
