/** Lists all `baton.*` keys of the site files, and warns about unknown ones. */
import { REDIS_KEYS, REDIS_URL } from '@baton/notifications/settings'
import {
  getNameNodeIds,
  getNameServiceIds,
  type Configuration,
  type ConfigurationProblem,
} from '@baton/hadoop'
import { TRUSTS_USER_NAME } from '@baton/journal/settings'
import { nearest } from '@baton/runtime'
import { row, text, word, type Setting } from '@baton/runtime/settings'
import { ZKFC_SETTINGS } from '@baton/zkfc/settings'

export const LOG_LEVEL = row(
  'baton.log.level',
  word('debug', 'info', 'warn', 'error', 'silent'),
  'info',
  {
    reason:
      'For the controller, the JournalNode and the client agent. `baton server` has `--log-level`',
  },
)

export const NOTIFY = row('baton.zkfc.notify', text, undefined, {
  unit: 'text',
  reason: 'Where notifications go: a shell command, an HTTP(S) URL, or `@FILE` that holds either',
})

export const ABANDONED_JOURNALS = row('baton.journalnode.abandoned-journals', text, undefined, {
  unit: 'text',
  reason:
    'The ids of journals that no NameNode uses any more, with commas. They do not keep `ok-to-stop`, `adopt` or `fence test` from stopping a JournalNode',
})

export const CLIENT_AGENT_KEYS = {
  agentKeytab: row('baton.client-agent.keytab.file', text, undefined, {
    unit: 'path',
    reason: 'With Kerberos, the keytab of `baton client-agent`',
  }),
  agentPrincipal: row('baton.client-agent.kerberos.principal', text, undefined, {
    unit: 'text',
    reason: 'The principal in that keytab, such as `baton/_HOST@REALM`. It needs no rights in HDFS',
  }),
}

export const SITE_SETTINGS: readonly Setting[] = [
  ...ZKFC_SETTINGS,
  NOTIFY,
  LOG_LEVEL,
  TRUSTS_USER_NAME,
  ABANDONED_JOURNALS,
  REDIS_URL,
  ...Object.values(REDIS_KEYS),
  ...Object.values(CLIENT_AGENT_KEYS),
]
const KNOWN_KEYS = SITE_SETTINGS.map(({ key }) => key)

/**
 * The prefix of the keys that cannot have a nameservice suffix (`key.NAMESERVICE`). They configure
 * a JournalNode, and one JournalNode serves all nameservices.
 */
const WITHOUT_SUFFIX = 'baton.journalnode.'

/** Returns a warning for each unknown `baton.*` key, with a suggestion if a similar key exists. */
export function unknownKeyWarnings(conf: Configuration): readonly ConfigurationProblem[] {
  const suffixes = getNameServiceIds(conf).flatMap(nameserviceId => [
    `.${nameserviceId}`,
    ...getNameNodeIds(conf, nameserviceId).map(id => `.${nameserviceId}.${id}`),
  ])
  const plain = (key: string): string => {
    const suffix = suffixes.find(end => key.endsWith(end) && !key.startsWith(WITHOUT_SUFFIX)) ?? ''
    return key.slice(0, key.length - suffix.length)
  }
  return [...conf.keys()]
    .filter(key => key.startsWith('baton.') && !KNOWN_KEYS.includes(plain(key)))
    .map(key => conf.explainUnknown(key, `no such key is known${suggestKey(key, plain(key))}`))
}

function suggestKey(key: string, plain: string): string {
  const known = KNOWN_KEYS.find(found => key.startsWith(`${found}.`))
  if (known?.startsWith(WITHOUT_SUFFIX)) return `: ${known} does not take a suffix`
  if (known !== undefined) {
    return `: "${key.slice(known.length + 1)}" is not a configured nameservice or NameNode`
  }
  const near = nearest(plain, KNOWN_KEYS)
  return near === undefined ? '' : `; did you mean ${near}${key.slice(plain.length)}?`
}
