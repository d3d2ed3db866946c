/** Finds passwords in the site files, which a NameNode serves to its visitors at `/conf`. */
import { redactedKeys, secretKeys, SENSITIVE, takesFile, type Configuration } from '@baton/hadoop'
import { FENCING_METHODS_KEY } from '@baton/zkfc'
import type { Site } from './facts.ts'
import type { Found, Rule } from './findings.ts'
import { about } from './name-nodes.ts'

const ZOOKEEPER_AUTH = /^(?:ha|hadoop)\.(?:zookeeper|zk)\.auth(?:\.|$)/
/** Other secret keys, such as an access key, may hold only a name. */
const PASSWORD_KEY = /password$|secret$/i
/** A switch, a variable or an empty value is no password. */
const NO_PASSWORD = /^(?:true|false|\$\{env\..*\}|)$/i
const PATH_OR_CLASS = /^(?:(?:\/[\w.-]+){2,}|(?:org|com)\.[\w.$]+)$/i
/** A kind of login, a small number, a duration, or the name of a key in Amazon's KMS. */
const NO_SECRET = /^(?:kerberos|\d{1,3}(?:ms|[smhd])?|(?:arn:aws|alias\/)[\w:/-]+)$/i
/** The address of a service that hands out tokens or keys. */
const PLAIN_URL = /^(?:https?:\/\/|kms:\/\/https?@)[\w.:;/-]+$/
/** The last word of such a key says how a secret is obtained or used, as in `token.provider.type`. */
const SETTING_OF_A_SECRET =
  /[._-](?:type|mode|provider|impl|class|mapping|algorithm|kind|name|name\.key|renewer|region|scope|exclude|file|path|count|size|length|interval|period|expiry|lifetime|timeout|sec|secs|seconds|ms|epoch)$/i
const SHOWN = 'the NameNodes show it at /conf to everybody who reaches their web port'
export const CANNOT_TELL = `Baton cannot tell whether its value contains a password, and ${SHOWN}`
const CHANGE_PASSWORD =
  'Then change the password, as "Passwords" in deploy/manual/security.md describes'

const PROGRAM = String.raw`[\w./:@+-]+(?: fence agent(?: --(?:file|timeout) [\w./-]+)*)?`
/** A fencing method or its check that names only programs or an ssh account has no room for a password. */
const BARE_METHOD = new RegExp(
  String.raw`^\s*(?:[\w.]+(?:\(${PROGRAM}(?:, *${PROGRAM})?\)(?: *=> *${PROGRAM})?)?\s*)?$`,
)

/** Matches the start of a value that is written out, and does not come from a variable or a file. */
const LITERAL = /["']?[^\s"'$`/)-]/.source

/** The usual places of a password in a URL or a command. A match is an error, so each is narrow. */
const PASSWORDS: readonly RegExp[] = [
  new RegExp(String.raw`://[^\s/@:]*:(?:-|${LITERAL})[^\s/@]*@`),
  // The secret of a webhook is a long random part of its path.
  /https?:\/\/[^\s/]+\S*\/(?=[\w:-]*\d)(?=[\w:-]*[A-Za-z])[\w:-]*(?:[A-Za-z\d]{20}|[\da-f-]{36})/,
  new RegExp(
    String.raw`(?:passw(?:or)?d|passphrase|secret|token|api[_-]?key|[?&](?:key|sig))=${LITERAL}`,
    'i',
  ),
  new RegExp(String.raw`(?:--(?:\w+-)?passw(?:or)?d|\bBearer|\bX-Api-Key:) +${LITERAL}`),
  new RegExp(String.raw`\bipmitool\b[^\n;|]* -P *${LITERAL}`),
  new RegExp(String.raw`\b(?:sshpass|(?:racadm|fence_[a-z\d_]+)(?=\s)[^\n;|]*) -p *${LITERAL}`),
  new RegExp(String.raw`\bcurl\b[^\n;|]* (?:-u|--user) *["']?[^\s:]+:${LITERAL}`),
]

export const PASSWORD_RULES: readonly Rule<Site>[] = [
  {
    name: 'password-published',
    severity: 'error',
    find: ({ conf }) =>
      listPublished(conf, listKeysWithSecret(conf))
        .filter(isCertain)
        .map(key => describePublished(conf, key, 'contains a password')),
  },
  {
    name: 'secret-published',
    severity: 'warning',
    find: ({ conf }) => [
      ...listPublished(conf, listKeysWithSecret(conf))
        .filter(key => !isCertain(key))
        .map(key => describePublished(conf, key, 'seems to be a secret')),
      // A command or a URL can spell a password in any way, so the lack of a pattern proves nothing.
      ...listPublished(conf, listWrittenOut(conf))
        .filter(key => !holdsPassword(conf, key))
        .map(key => ({
          ...about(conf, key, CANNOT_TELL, `if it does, ${adviseMove(key)}`),
          severity: 'notice' as const,
        })),
    ],
  },
]

/** Lists the keys whose value is a command or a URL that is written out, and so can carry a password. */
export function listWrittenOut(conf: Configuration): readonly string[] {
  return [...conf.keys()].filter(key => {
    const value = conf.getRaw(key)?.trim() ?? ''
    if (!isText(key) || ZOOKEEPER_AUTH.test(key) || !/^[^@]/.test(value)) return false
    return !key.includes('.fencing.') || !value.split('\n').every(line => BARE_METHOD.test(line))
  })
}

function listPublished(conf: Configuration, keys: readonly string[]): readonly string[] {
  const isHidden = redactedKeys(conf)
  return keys.filter(key => isInSiteFile(conf, key) && !isHidden(key))
}

function describePublished(conf: Configuration, key: string, what: string): Found {
  const why = `its value ${what}, and ${SHOWN}`
  return about(conf, key, why, `${adviseMove(key)}. ${CHANGE_PASSWORD}`)
}

/** Lists the keys whose value has a secret written out. */
export function listKeysWithSecret(conf: Configuration): readonly string[] {
  const isSecret = secretKeys(conf)
  return [...conf.keys()].filter(key => (isText(key) || isSecret(key)) && holdsPassword(conf, key))
}

function isCertain(key: string): boolean {
  return isText(key) || PASSWORD_KEY.test(key)
}

/** True if the value is a command or a URL, which need not have a password. */
function isText(key: string): boolean {
  return takesFile(key) || isFencing(key)
}

function isFencing(key: string): boolean {
  return `${key}.`.startsWith(`${FENCING_METHODS_KEY}.`)
}

function isInSiteFile(conf: Configuration, key: string): boolean {
  return conf.files.includes(conf.fileOf(key))
}

function holdsPassword(conf: Configuration, key: string): boolean {
  // The password of a trust store protects no secret.
  if (key === SENSITIVE || /truststore\.password$/i.test(key)) return false
  // `/conf` expands references to other keys. A NameNode need not have the controller's variables.
  const raw = conf.getRaw(key) ?? ''
  const value = raw.includes('${env.') ? raw.trim() : (conf.getTrimmed(key) ?? '')
  if (!isCertain(key)) return seemsSecret(key, value)
  if (!isText(key)) return !NO_PASSWORD.test(value)
  if (value.startsWith('@')) return false
  if (ZOOKEEPER_AUTH.test(key)) return /:[^\s$]/.test(value.replace(/^[^:]*:/, ''))
  return containsPassword(value)
}

/** Judges a key whose name only suggests a secret. */
function seemsSecret(key: string, value: string): boolean {
  if ([NO_PASSWORD, PATH_OR_CLASS, NO_SECRET].some(pattern => pattern.test(value))) return false
  const isAddress = /(?<![a-z])(?:url|uri|endpoint)/i.test(key) && PLAIN_URL.test(value)
  const isSetting = SETTING_OF_A_SECRET.test(key) || isAddress
  // The address of a webhook is its secret.
  return !isSetting || /webhook/i.test(key) || containsPassword(value)
}

function containsPassword(text: string): boolean {
  return PASSWORDS.some(pattern => pattern.test(text))
}

/** Says where the secret of a key belongs. */
export function adviseMove(key: string): string {
  if (takesFile(key)) {
    return "move the whole value into a file that only the controllers' user may read (mode 600), and set the key to @/path/file"
  }
  if (isFencing(key)) {
    return "move the command into a script that only the controllers' user may read (mode 700), and write shell(/path/script)"
  }
  return `add a pattern for this key to ${SENSITIVE}, whose value replaces Hadoop's default list, and restart the NameNodes`
}
