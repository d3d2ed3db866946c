/** TLS for the connection to ZooKeeper, configured by the same keys as in Hadoop's controller. */
import { getPassword, openTls, type Configuration, type TlsRuntime } from '@baton/hadoop'
import type { Runtime, TlsSource } from '@baton/runtime'
import { readZooKeeperTls, type StoreSettings, type TlsSettings } from '@baton/security'

const ENABLED = 'hadoop.zk.ssl.enabled'
const ENABLED_HERE = 'dfs.ha.zkfc.client.ssl.enabled'
const SECURE_FLAG = 'zookeeper.client.secure'

/** Loads the TLS settings for the connection to ZooKeeper. Resolves to undefined if TLS is off. */
export async function openZooKeeperTls(
  conf: Configuration,
  runtime: TlsRuntime,
): Promise<TlsSource | undefined> {
  // If `hadoop.zk.ssl.enabled` is set, it overrides the controller's own key.
  if (!(isOn(conf, ENABLED) ?? isOn(conf, ENABLED_HERE) ?? false)) {
    if (conf.sourceOf(SECURE_FLAG) !== '-D' || !isOn(conf, SECURE_FLAG)) return undefined
    const remedy = `set ${ENABLED} and the stores hadoop.zk.ssl.* in core-site.xml`
    throw conf.problem(SECURE_FLAG, `this flag does not turn on TLS in Baton: ${remedy}`)
  }
  const flags = readFlags(conf)
  const [keyStore, trustStore] = await Promise.all(
    ['keystore', 'truststore'].map(kind => readStoreSettings(conf, kind, runtime.disk)),
  )
  if (trustStore === undefined) {
    throw conf.problem('hadoop.zk.ssl.truststore.location', `${ENABLED} needs this file`)
  }
  return openTls(runtime, { ...flags, keyStore: flags.keyStore ?? keyStore, trustStore })
}

/**
 * Reads the flags `-Dzookeeper.ssl.*`, which ZooKeeper's client obeys in Hadoop's controller. Hadoop
 * replaces the common stores with its own, and passes nothing on from the site files.
 */
function readFlags(conf: Configuration): TlsSettings {
  const values = new Map<string, string>()
  for (const key of conf.keysWithPrefix('zookeeper.ssl.')) {
    const name = key.slice('zookeeper.'.length)
    if (conf.sourceOf(key) !== '-D')
      conf.warn(key, 'is ignored, because it works only as a -D flag')
    else if (/^ssl\.(key|trust)Store\./i.test(name))
      conf.warn(key, 'is ignored, because the keys hadoop.zk.ssl.* name the stores for ZooKeeper')
    else values.set(name, conf.getTrimmed(key) ?? '')
  }
  const { connecting, problems } = readZooKeeperTls('clients', values)
  for (const [name, text] of problems) throw conf.problem(`zookeeper.${name}`, text)
  return connecting
}

/**
 * Reads a boolean TLS setting, or returns undefined if it is not set. It throws for any value other
 * than true or false, so that a typing error cannot turn TLS off.
 */
function isOn(conf: Configuration, key: string): boolean | undefined {
  const value = (conf.getTrimmed(key) ?? '').toLowerCase()
  if (value === '') return undefined
  if (value === 'true' || value === 'false') return value === 'true'
  throw conf.problem(key, 'expected true or false')
}

async function readStoreSettings(
  conf: Configuration,
  kind: string,
  disk: Runtime['disk'],
): Promise<StoreSettings | undefined> {
  const name = `hadoop.zk.ssl.${kind}.location`
  const file = conf.getPath(name)
  if (file === undefined) return undefined
  return { name, file, password: await getPassword(conf, `hadoop.zk.ssl.${kind}.password`, disk) }
}
