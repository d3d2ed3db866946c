/**
 * The one list of what is secret. Scripts do not get such a key, messages and bug reports hide its
 * value, and `baton check` reports it in a public file. A key is secret if it names a password or a
 * key, or matches a pattern that the operator has set in `hadoop.security.sensitive-config-keys`.
 * The path of a file that contains a secret is not itself secret.
 */
import { JavaPattern } from '@baton/security'
import { hadoopDefault } from './defaults.ts'
import { splitTrimmed } from './value-parsers.ts'

export const SENSITIVE = 'hadoop.security.sensitive-config-keys'

const TAKES_FILE =
  /^(?:(?:ha|hadoop)\.(?:zookeeper|zk)\.auth|baton\.(?:zkfc\.notify|events\.redis\.url|fencing\.shell\.checks))(?:\.|$)/

const PATTERNS: readonly RegExp[] = [
  /secret$/i,
  /password$/i,
  /ssl\.keystore\.pass$/,
  /fs\.s3.*[Ss]ecret\.?[Kk]ey/,
  /fs\.s3a.*\.server-side-encryption\.key/,
  /fs\.(?:s3a|gs)\..*(?:encryption|session|private)\.key/,
  /fs\.azure\.account\.key/,
  /credential$/,
  /oauth.*(?:secret|password|token)/i,
  /\.token$/i,
  TAKES_FILE,
]

const SECRET_NAME =
  /passw|passphrase|(?<!by|com)pass(?![a-z])|[._-]pwd?(?![a-z])|secret(?![._-](?:manager|provider)\.)|token|credential|superdigest|community|webhook|cookie|^(?:authorization|delegation|sig)$|(?:api|access|account|private|encryption|session)[._-]?key|[._-](?:key|auth|pin)$|\.job\.ugi$|\.sas\.|^user_(?!name$)/i
/** Such a setting says where a secret is, or how it is used. */
const ABOUT_A_SECRET =
  /(?:files?|path|location|provider|enabled?|interval|lifetime|validity|timeout|domain|class|impl|type|binding|\.alias|cookie\.name|\.ms)$/i

/** True if the name of a key, a variable, an option or a field suggests a secret. */
export function isSecretName(name: string): boolean {
  return SECRET_NAME.test(name) && !ABOUT_A_SECRET.test(name)
}

/** These keys contain the name of a user or of a path, which may be any word. */
const WITH_FREE_NAME = /^(?:hadoop\.proxyuser|fs\.viewfs\.mounttable)\./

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
  const added = compilePatterns(conf.getRaw(SENSITIVE) ?? '')
  // `requireOffered` refuses such a list. In its own messages, any key could be a secret.
  if (added instanceof SyntaxError) return key => key !== SENSITIVE
  const nameservices = splitTrimmed(conf.getRaw('dfs.nameservices') ?? '')
  const hasSecretName = (key: string): boolean => {
    // No secret has a default, and a nameservice may be called "overpass".
    if (hadoopDefault(key) || !isSecretName(key) || WITH_FREE_NAME.test(key)) return false
    const parts = key.split('.').filter(part => !nameservices.includes(part))
    return isSecretName(parts.join('.'))
  }
  return key =>
    PATTERNS.some(pattern => pattern.test(key)) ||
    hasSecretName(key) ||
    added.some(one => one.find(key))
}

/**
 * Like `secretKeys`, but also with every key of Hadoop's default list. That list includes settings
 * that only go with a secret, such as `fs.gs.auth.type`. Scripts get none of these keys.
 */
export function sensitiveKeys(conf: Keys): (key: string) => boolean {
  const isSecret = secretKeys(conf)
  // A failover waits for this, and one expression is much faster than a list of them.
  const listed = new RegExp(splitTrimmed(hadoopDefault(SENSITIVE) ?? '').join('|'))
  return key => isSecret(key) || listed.test(key)
}

/**
 * Returns a function that tells whether a NameNode hides a key's value at `/conf` (Hadoop's
 * `ConfigRedactor`). A list in the site files replaces the default list.
 */
export function redactedKeys(conf: Keys): (key: string) => boolean {
  const patterns = compilePatterns(conf.getRaw(SENSITIVE) ?? hadoopDefault(SENSITIVE) ?? '')
  // Java may know a construct that Baton does not, so such a list could hide any key.
  return key => patterns instanceof SyntaxError || patterns.some(one => one.find(key))
}

/** Compiles the value of `hadoop.security.sensitive-config-keys`, or returns why it cannot. */
export function compilePatterns(list: string): readonly JavaPattern[] | SyntaxError {
  try {
    return splitTrimmed(list).map(text => new JavaPattern(text))
  } catch (error) {
    if (error instanceof SyntaxError) return error
    throw error
  }
}

/** True if the key takes `@FILE` in place of its value. */
export function takesFile(key: string): boolean {
  return TAKES_FILE.test(key)
}
