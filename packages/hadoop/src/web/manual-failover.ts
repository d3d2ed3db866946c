import { COMMON_KEYS } from '../conf/hadoop-settings.ts'
import type { WebEndpoint } from './jmx.ts'
import { fetchKeys } from './running-settings.ts'

/**
 * Returns true if automatic failover is off in the running NameNode, which then refuses every
 * transition that a controller requests. Returns undefined if its web port does not say.
 *
 * At its start, a NameNode copies the key with the suffix of its nameservice to the plain key, and
 * records its own ids (Hadoop 3.4.3 `NameNode.initializeGenericKeys`). The ids are compared, because
 * a wrong address may lead to the web port of another daemon.
 */
export async function fetchIsManual(
  web: WebEndpoint,
  ids: { readonly nameserviceId: string; readonly namenodeId: string },
): Promise<boolean | undefined> {
  const read = async (key: string): Promise<string | undefined> => {
    const keys = await fetchKeys(web, key)
    return keys.ok ? keys.value.get(key)?.value : undefined
  }
  const value = await read(COMMON_KEYS.isAutomatic.key)
  if (value === undefined) return undefined
  if (value.toLowerCase() === 'true') return false
  const [nameserviceId, namenodeId] = await Promise.all(
    ['dfs.nameservice.id', 'dfs.ha.namenode.id'].map(read),
  )
  return (nameserviceId === ids.nameserviceId && namenodeId === ids.namenodeId) || undefined
}
