import type { Configuration } from '../conf/index.ts'
import type { Protection } from '@baton/security'

const PROTECTION = 'hadoop.rpc.protection'
const PROTECTIONS: readonly Protection[] = ['authentication', 'integrity', 'privacy']

/**
 * Returns the protection levels that `hadoop.rpc.protection` lists, with the preferred level first.
 * Throws `ConfigurationError` if a level is unknown.
 */
export function rpcProtections(conf: Configuration): readonly Protection[] {
  const found = conf.getTrimmedStrings(PROTECTION).map(text => {
    const known = PROTECTIONS.find(protection => protection === text.toLowerCase())
    if (known === undefined) {
      throw conf.problem(PROTECTION, 'expected authentication, integrity or privacy')
    }
    return known
  })
  return found.length === 0 ? ['authentication'] : found
}
