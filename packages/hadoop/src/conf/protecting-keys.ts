/**
 * Checks the security settings in the site files against what Baton supports. The program refuses
 * to start if ignoring an unsupported setting would let unauthorized users in. Any other
 * unsupported setting causes a warning. Baton never silently provides less protection than the
 * configuration requests.
 *
 * A test with real Hadoop releases checks that each of Hadoop's relevant security keys is accounted
 * for.
 */
import { ConfigurationError, type ConfigurationProblem } from './configuration-error.ts'
import type { Configuration } from './configuration.ts'
import { hadoopDefault } from './defaults.ts'
import { describeUnfollowedMapping, GROUP_MAPPING } from './group-mapping.ts'
import { compilePatterns, SENSITIVE } from './secret-keys.ts'
import { httpPolicy } from './web-tls.ts'

/**
 * An activity of a program, such as serving RPC or serving HTTP, to which some security settings
 * apply. At startup, each program passes its activities to `requireOffered`, which checks that
 * Baton supports the configured values of those settings.
 */
export type Surface =
  /** The program makes or serves Hadoop RPC calls. */
  | 'rpc'
  /**
   * The program serves RPC as a substitute for a NameNode in tests, without any authentication or
   * authorization.
   */
  | 'standIn'
  | 'rpcServer'
  | 'webServer'

/**
 * The result of checking one security setting: a reason to refuse to start, a warning, or undefined
 * if Baton supports the configured value.
 */
type Verdict = { readonly refuse: string } | { readonly warn: string } | undefined

interface Switch {
  /** The key. A trailing `*` matches every key with that prefix. */
  readonly key: string
  readonly surface: Surface
  judge(value: string, conf: Configuration): Verdict
}

const AUTHORIZATION = 'hadoop.security.authorization'
const FILTERS = 'hadoop.http.filter.initializers'
const KEY_STORES = 'hadoop.ssl.keystores.factory.class'
const PROTECTIONS: ReadonlySet<string> = new Set(['authentication', 'integrity', 'privacy'])

export const SWITCHES: readonly Switch[] = [
  {
    key: 'hadoop.security.authentication',
    surface: 'standIn',
    judge: value =>
      value.toLowerCase() === 'simple'
        ? undefined
        : { refuse: 'the reference NameNode supports only "simple"' },
  },
  {
    key: 'hadoop.security.authentication',
    surface: 'rpc',
    judge: value =>
      /^(simple|kerberos)$/i.test(value) ? undefined : { refuse: 'expected simple or kerberos' },
  },
  {
    key: SENSITIVE,
    surface: 'rpc',
    judge: value => {
      const patterns = compilePatterns(value)
      return patterns instanceof SyntaxError ? { refuse: patterns.message } : undefined
    },
  },
  { key: 'hadoop.rpc.protection', surface: 'standIn', judge: judgeRpcProtection },
  {
    key: 'hadoop.rpc.protection',
    surface: 'rpc',
    judge: (value, conf) => (isKerberosOn(conf) ? undefined : judgeRpcProtection(value)),
  },
  {
    key: 'hadoop.security.saslproperties.resolver.class',
    surface: 'rpc',
    judge: (value, conf) =>
      value === '' || !isKerberosOn(conf)
        ? undefined
        : { warn: 'Baton cannot load Java classes, so only hadoop.rpc.protection applies' },
  },
  {
    key: AUTHORIZATION,
    surface: 'standIn',
    judge: value =>
      onlyOff(value, `the reference NameNode has no ACLs: start it with -D ${AUTHORIZATION}=false`),
  },
  {
    key: AUTHORIZATION,
    surface: 'rpcServer',
    judge: value =>
      /^(true|false|)$/i.test(value) ? undefined : { refuse: 'expected true or false' },
  },
  {
    key: 'security.*',
    surface: 'rpcServer',
    judge: (_value, conf) =>
      conf.getBoolean(AUTHORIZATION, false)
        ? undefined
        : {
            warn: `has no effect without ${AUTHORIZATION}, as in Hadoop, so access is not restricted`,
          },
  },
  {
    key: GROUP_MAPPING,
    surface: 'rpcServer',
    judge: (_value, conf) => {
      const warn = describeUnfollowedMapping(conf)
      return warn === undefined ? undefined : { warn }
    },
  },
  {
    key: 'hadoop.http.authentication.type',
    surface: 'webServer',
    judge: (value, conf) => {
      if (value === '' || value.toLowerCase() === 'simple' || isKerberosOn(conf)) return undefined
      if (/Auth\w*FilterInitializer/.test(conf.get(FILTERS) ?? '')) {
        return {
          refuse: describeUnprotectedWebPort(
            'only "simple" is supported by this version',
            'simple',
          ),
        }
      }
      const without = `has no effect without an AuthenticationFilterInitializer in ${FILTERS}`
      return { warn: `${without}, as in Hadoop, so anyone can read from the web port` }
    },
  },
  {
    key: 'hadoop.http.authentication.simple.anonymous.allowed',
    surface: 'webServer',
    judge: (value, conf) =>
      value.toLowerCase() === 'false' && !isKerberosOn(conf)
        ? {
            warn: 'the web port still allows anonymous requests (Hadoop would accept any user name)',
          }
        : undefined,
  },
  {
    key: KEY_STORES,
    surface: 'webServer',
    judge: (value, conf) =>
      value === '' || value === hadoopDefault(KEY_STORES) || !httpPolicy(conf).https
        ? undefined
        : { warn: 'Baton cannot load Java classes, so the stores in ssl-client.xml are used' },
  },
  {
    key: FILTERS,
    surface: 'webServer',
    judge: (value, conf) => {
      const customFilter = value
        .split(',')
        .find(name => !/^\s*(org\.apache\.hadoop\.|$)/.test(name))
      if (customFilter === undefined) return undefined
      const what = `the filter ${customFilter.trim()} is a Java class, which Baton cannot load`
      if (isKerberosOn(conf))
        return { warn: `${what}, so anyone with a Kerberos ticket can read from the web port` }
      return { refuse: describeUnprotectedWebPort(what, '') }
    },
  },
]

/**
 * True if `key` matches the pattern `row`, which is either a full key or a prefix followed by `*`.
 */
export function isNamedBy(row: string, key: string): boolean {
  return row.endsWith('*') ? key.startsWith(row.slice(0, -1)) : key === row
}

/**
 * Checks the security settings that apply to the program's activities (`surfaces`), such as serving
 * RPC. If the settings ask for protections that Baton does not support, the function throws one
 * `ConfigurationError` that lists each of them with its key, value, file and remedy. A harmless
 * difference from Hadoop only causes a warning, at most one for each entry in `SWITCHES`.
 */
export function requireOffered(conf: Configuration, surfaces: readonly Surface[]): void {
  const problems: ConfigurationProblem[] = []
  for (const row of SWITCHES) {
    if (!surfaces.includes(row.surface)) continue
    const [key, ...more] = conf
      .keysWithPrefix(row.key.replace(/\*$/, ''))
      .filter(found => isNamedBy(row.key, found))
    const value = key === undefined ? undefined : conf.getTrimmed(key)
    if (key === undefined || value === undefined) continue
    const verdict = row.judge(value, conf)
    if (verdict === undefined) continue
    if ('refuse' in verdict) problems.push(conf.explain(key, verdict.refuse))
    else conf.warn(key, verdict.warn + (more.length === 0 ? '' : ` (also ${more.join(', ')})`))
  }
  if (problems.length > 0) throw new ConfigurationError(problems)
}

/**
 * Checks a boolean setting that Baton supports only when it is off. Anything except `false` or an
 * empty value is refused, so that a misspelled `true` is not taken as `false`.
 */
function onlyOff(value: string, whenOn: string): Verdict {
  if (['', 'false'].includes(value.toLowerCase())) return undefined
  return { refuse: value.toLowerCase() === 'true' ? whenOn : 'expected true or false' }
}

export function isKerberosOn(conf: Configuration): boolean {
  return conf.getTrimmed('hadoop.security.authentication')?.toLowerCase() === 'kerberos'
}

function judgeRpcProtection(text: string): Verdict {
  const values = text.split(',').map(value => value.trim().toLowerCase())
  const asked = values.filter(value => value !== '' && value !== 'authentication')
  if (asked.length === 0) return undefined
  const known = asked.every(value => PROTECTIONS.has(value))
  return {
    refuse: known
      ? 'integrity and privacy need Kerberos, which is disabled or not supported by this program'
      : 'expected authentication, integrity or privacy',
  }
}

function describeUnprotectedWebPort(what: string, instead: string): string {
  return (
    `${what}, so anyone who can reach the web port could read the edit log, which contains the master keys of delegation tokens. Restrict the port ` +
    `with a firewall, then use -D to set the key to "${instead}" for this program`
  )
}
