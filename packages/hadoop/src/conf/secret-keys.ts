/**
 * Identifies the configuration keys with secret values, which must not be displayed or passed to a
 * fencing command. A key is secret if it matches Hadoop's default for
 * `hadoop.security.sensitive-config-keys`, a pattern that the operator adds to that setting, or one
 * of a few patterns that Baton adds. The path of a file that contains a secret is not itself
 * secret.
 */
import { splitTrimmed } from './value-parsers.ts'

const SENSITIVE = 'hadoop.security.sensitive-config-keys'

const PATTERNS: readonly RegExp[] = [
  /secret$/i,
  /password$/i,
  /ssl\.keystore\.pass$/,
  /fs\.s3.*[Ss]ecret\.?[Kk]ey/,
  /fs\.s3a.*\.server-side-encryption\.key/,
  /fs\.azure\.account\.key/,
  /credential$/,
  /oauth.*(?:secret|password|token)/i,
  /\.token$/i,
  /^(?:ha|hadoop)\.(?:zookeeper|zk)\.auth(?:\.|$)/,
  /^baton\.events\.redis\.url(?:\.|$)/,
  /^baton\.zkfc\.notify(?:\.|$)/,
]

interface Keys {
  getRaw(key: string): string | undefined
}

export function isSecretKey(key: string, conf: Keys): boolean {
  return secretKeys(conf)(key)
}

/**
 * Returns a function that tells whether a key's value is secret. Unlike `isSecretKey`, it compiles
 * the configured patterns only once, so use it to check many keys.
 */
export function secretKeys(conf: Keys): (key: string) => boolean {
  const added = splitTrimmed(conf.getRaw(SENSITIVE) ?? '').map(compilePattern)
  return key => [...PATTERNS, ...added].some(pattern => pattern.test(key))
}

/**
 * Compiles a regular expression from `hadoop.security.sensitive-config-keys`. If the expression is
 * not valid in JavaScript, it is matched as a plain substring.
 */
function compilePattern(text: string): { test(key: string): boolean } {
  try {
    return new RegExp(text)
  } catch (error) {
    if (error instanceof SyntaxError) return { test: key => key.includes(text) }
    throw error
  }
}
