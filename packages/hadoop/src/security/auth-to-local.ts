/** Maps Kerberos principals to short user names, using Hadoop's `auth_to_local` settings. */
import { AuthToLocal } from '@baton/security'
import type { Configuration } from '../conf/index.ts'

const RULES = 'hadoop.security.auth_to_local'
const MECHANISM = 'hadoop.security.auth_to_local.mechanism'

/**
 * Creates the mapping from Kerberos principals to short user names that
 * `hadoop.security.auth_to_local` defines. Throws `ConfigurationError` if a rule is invalid.
 */
export function authToLocal(
  conf: Configuration,
  gssapi: { principal(name: string): string },
): AuthToLocal {
  const mechanism = (conf.getTrimmed(MECHANISM) || 'hadoop').toLowerCase()
  if (!['hadoop', 'mit'].includes(mechanism)) {
    throw conf.problem(MECHANISM, 'expected hadoop or mit')
  }
  const [, defaultRealm = ''] = gssapi.principal('somebody').split('@')
  const rules = conf.getTrimmed(RULES) || 'DEFAULT'
  try {
    return new AuthToLocal({ rules, defaultRealm, isStrict: mechanism === 'hadoop' })
  } catch (error) {
    throw conf.problem(RULES, (error as Error).message)
  }
}

/** Returns the short name of a principal, or undefined if no rule applies to it. */
export function shortNameOrNone(names: AuthToLocal, principal: string): string | undefined {
  try {
    return names.shortName(principal)
  } catch (error) {
    if (error instanceof RangeError) return undefined
    throw error
  }
}
