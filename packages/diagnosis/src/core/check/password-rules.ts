/** Finds passwords in the site files, which a NameNode serves to its visitors at `/conf`. */
import { redactedKeys, SENSITIVE, type Configuration } from '@baton/hadoop'
import { REDIS_URL } from '@baton/notifications/settings'
import { FENCING_METHODS_KEY, SHELL_CHECKS } from '@baton/zkfc'
import { NOTIFY } from '../known-keys.ts'
import type { Site } from './facts.ts'
import type { Rule } from './findings.ts'
import { about } from './name-nodes.ts'

const ZOOKEEPER_AUTH = /^(?:ha|hadoop)\.(?:zookeeper|zk)\.auth(?:\.|$)/
const INDIRECT_KEYS = [NOTIFY.key, REDIS_URL.key, SHELL_CHECKS.key]
const PASSWORD_KEY = /(?<!truststore\.)password$|secret$/i
const CHANGE_PASSWORD = 'Then change the password, as "Passwords" in deploy/security.md describes'

/** Matches the start of a value that is written out, and does not come from a variable or a file. */
const LITERAL = /["']?[^\s"'$`/)-]/.source

/** The usual places of a password in a URL or a command. A match is an error, so each is narrow. */
const PASSWORDS: readonly RegExp[] = [
  new RegExp(String.raw`://[^\s/@:]*:${LITERAL}[^\s/@]*@`),
  // The secret of a webhook is a long random part of its path.
  /https?:\/\/[^\s/]+\S*\/(?=[\w:-]*\d)(?=[\w:-]*[A-Za-z])[\w:-]*(?:[A-Za-z\d]{20}|[\da-f-]{36})/,
  new RegExp(
    String.raw`(?:passw(?:or)?d|passphrase|secret|token|api[_-]?key|[?&](?:key|sig))=${LITERAL}`,
    'i',
  ),
  new RegExp(String.raw`(?:--passw(?:or)?d|\bBearer) +${LITERAL}`),
  new RegExp(String.raw`\bipmitool\b[^\n;|]* -P *${LITERAL}`),
  new RegExp(String.raw`\b(?:sshpass|fence_[a-z\d_]+(?=\s)[^\n;|]*) -p *${LITERAL}`),
  new RegExp(String.raw`\bcurl\b[^\n;|]* (?:-u|--user) *["']?[^\s:]+:${LITERAL}`),
]

export const PASSWORD_RULES: readonly Rule<Site>[] = [
  {
    name: 'password-published',
    severity: 'error',
    find: ({ conf }) => {
      const isHidden = redactedKeys(conf)
      const why =
        'its value contains a password, and the NameNodes show it at /conf to everybody who reaches their web port'
      return [...conf.keys()]
        .filter(key => holdsPassword(conf, key) && isInSiteFile(conf, key) && !isHidden(key))
        .map(key => about(conf, key, why, `${adviseMove(key)}. ${CHANGE_PASSWORD}`))
    },
  },
]

/** True if the key takes `@FILE` in place of its value. */
export function takesFile(key: string): boolean {
  return ZOOKEEPER_AUTH.test(key) || INDIRECT_KEYS.some(name => isKey(key, name))
}

function isKey(key: string, name: string): boolean {
  return key === name || key.startsWith(`${name}.`)
}

function isInSiteFile(conf: Configuration, key: string): boolean {
  return conf.files.includes(conf.fileOf(key))
}

function holdsPassword(conf: Configuration, key: string): boolean {
  const isText = takesFile(key) || isKey(key, FENCING_METHODS_KEY)
  if (!isText && !PASSWORD_KEY.test(key)) return false
  // `/conf` expands references to other keys. A NameNode need not have the controller's variables.
  const raw = conf.getRaw(key) ?? ''
  const value = raw.includes('${env.') ? raw.trim() : (conf.getTrimmed(key) ?? '')
  if (!isText) return !/^(?:true|false|\$\{env\..*\}|)$/i.test(value)
  if (value.startsWith('@')) return false
  if (ZOOKEEPER_AUTH.test(key)) return /:[^\s$]/.test(value.replace(/^[^:]*:/, ''))
  return PASSWORDS.some(pattern => pattern.test(value))
}

function adviseMove(key: string): string {
  if (takesFile(key)) {
    return "move the whole value into a file that only the controllers' user may read (mode 600), and set the key to @/path/file"
  }
  if (isKey(key, FENCING_METHODS_KEY)) {
    return "move the command into a script that only the controllers' user may read (mode 700), and write shell(/path/script)"
  }
  return `add a pattern for this key to ${SENSITIVE}, whose value replaces Hadoop's default list, and restart the NameNodes`
}
