/** TLS to the coordination service, by the keys that Hadoop's controller has for it. */
import { getPassword, openTls, type Configuration, type TlsRuntime } from '@baton/hadoop'
import type { Runtime, TlsSource } from '@baton/runtime'
import type { StoreSettings } from '@baton/security'

const ENABLED = 'hadoop.zk.ssl.enabled'
const ENABLED_HERE = 'dfs.ha.zkfc.client.ssl.enabled'

/** undefined: without TLS. */
export async function openZooKeeperTls(
  conf: Configuration,
  runtime: TlsRuntime,
): Promise<TlsSource | undefined> {
  // The general key, once it says anything, beats the controller's own.
  if (!(isOn(conf, ENABLED) ?? isOn(conf, ENABLED_HERE) ?? false)) return undefined
  const [keyStore, trustStore] = await Promise.all(
    ['keystore', 'truststore'].map(kind => storeOf(conf, kind, runtime.disk)),
  )
  if (trustStore === undefined) {
    throw conf.problem('hadoop.zk.ssl.truststore.location', `${ENABLED} needs this file`)
  }
  return openTls(runtime, { keyStore, trustStore })
}

/** What is neither on nor off must not be taken for off because of a typing error. */
function isOn(conf: Configuration, key: string): boolean | undefined {
  const value = (conf.getTrimmed(key) ?? '').toLowerCase()
  if (value === '') return undefined
  if (value === 'true' || value === 'false') return value === 'true'
  throw conf.problem(key, 'expected true or false')
}

async function storeOf(
  conf: Configuration,
  kind: string,
  disk: Runtime['disk'],
): Promise<StoreSettings | undefined> {
  const name = `hadoop.zk.ssl.${kind}.location`
  const file = conf.getPath(name)
  if (file === undefined) return undefined
  return { name, file, password: await getPassword(conf, `hadoop.zk.ssl.${kind}.password`, disk) }
}
