import { nameNodeAttribute, readBean } from './jmx.ts'
import type { WebEndpoint } from './jmx.ts'

const STATUS = nameNodeAttribute('NameNodeInfo', 'RollingUpgradeStatus')
const READ_MS = 2000

/** True while a rolling upgrade can still be rolled back. Undefined if `/jmx` does not say. */
export async function fetchIsRollingUpgrade(web: WebEndpoint): Promise<boolean | undefined> {
  const { bean, failure } = await readBean(web, STATUS, READ_MS)
  // `JMXJsonServlet` answers 404 for an attribute whose value is null.
  if (bean === undefined) return failure?.detail === 'HTTP status 404' ? false : undefined
  const status = bean[STATUS.attribute] as { readonly finalizeTime?: number } | null | undefined
  return status?.finalizeTime === 0
}
