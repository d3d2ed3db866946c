/**
 * Decides which users and hosts may call which protocol (Java `ServiceAuthorizationManager`). The
 * ACLs come from `hadoop-policy.xml`, which is loaded into the configuration if
 * `hadoop.security.authorization` is on.
 */
import type { Network, Runtime } from '@baton/runtime'
import type { Configuration } from '../conf/index.ts'
import { canonicalHostName, isKerberosOn } from '../conf/index.ts'
import { callerName } from '../ipc/call.ts'
import type { CallContext } from '../ipc/call.ts'
import { ServiceException } from '../ipc/ipc-error.ts'
import { CLASS_AUTHORIZATION } from '../ipc/rpc-constants.ts'
import {
  CONTROL_PROTOCOL,
  HAServiceProtocol,
  InterQJournalProtocol,
  QJournalProtocol,
  ZKFCProtocol,
} from '../protocol/index.ts'
import { AccessList } from './access-list.ts'
import type { GroupSource } from './access-list.ts'
import { MachineList } from './machine-list.ts'
import { principalAt } from './server-principal.ts'

interface Policy {
  readonly acl: string
  /** The key that names the only principal that may call this protocol when Kerberos is on. */
  readonly client?: string
}

const ZKFC: Policy = { acl: 'security.zkfc.protocol.acl' }
const POLICIES: Readonly<Record<string, Policy>> = {
  [HAServiceProtocol.name]: { acl: 'security.ha.service.protocol.acl' },
  [ZKFCProtocol.name]: ZKFC,
  [CONTROL_PROTOCOL]: ZKFC,
  [QJournalProtocol.name]: {
    acl: 'security.qjournal.service.protocol.acl',
    client: 'dfs.namenode.kerberos.principal',
  },
  [InterQJournalProtocol.name]: {
    acl: 'security.interqjournal.service.protocol.acl',
    client: 'dfs.journalnode.kerberos.principal',
  },
}
const DEFAULT = 'security.service.authorization.default'
const EVERYBODY = '*'
/**
 * The name of the logger to which Hadoop writes the result of each authorization check. Baton uses
 * the same name, because operators often send that logger's output to a separate audit file.
 */
const AUDIT = 'SecurityLogger.org.apache.hadoop.security.authorize.ServiceAuthorizationManager'

interface Rule {
  readonly client: string | undefined
  readonly users: AccessList
  readonly blockedUsers: AccessList
  readonly hosts: MachineList
  readonly blockedHosts: MachineList
}

/** Rejects with a `ServiceException` if the caller may not use the protocol. */
export type Authorize = (protocol: string, caller: CallContext) => Promise<void>

interface Options extends GroupSource {
  readonly conf: Configuration
  readonly runtime: Pick<Runtime, 'network' | 'logger'>
}

/**
 * Returns a function that checks whether a caller may use an RPC protocol, or undefined if
 * `hadoop.security.authorization` is off. Throws `ConfigurationError` if a setting is invalid.
 */
export function serviceAuthorization(options: Options): Authorize | undefined {
  const { conf, runtime } = options
  if (!conf.getBoolean('hadoop.security.authorization', false)) return undefined
  conf.requireFile('policy')
  const rules = new Map(
    Object.entries(POLICIES).map(([protocol, policy]) => [protocol, readRule(policy, options)]),
  )
  const audit = runtime.logger.child({ logger: AUDIT })
  return async (protocol, caller) => {
    const who = callerName(caller)
    const refusal = await checkCaller(rules.get(protocol), protocol, caller, runtime.network)
    const fields = { user: who, protocol, host: caller.remote.host }
    if (refusal === undefined) {
      const text = `Authorization successful for ${who} for protocol=interface ${protocol}`
      return audit.info(fields, text)
    }
    audit.warn(fields, `Authorization failed for ${refusal.audited}`)
    throw new ServiceException(CLASS_AUTHORIZATION, refusal.message)
  }
}

function readRule({ acl, client }: Policy, { conf, exec, env }: Options): Rule {
  const list = (key: string, otherwise: string, fallback: string): AccessList =>
    new AccessList(conf.get(key) ?? conf.get(otherwise) ?? fallback, { exec, env })
  const machines = (suffix: string, fallback: string): MachineList => {
    const key = `${acl.replace(/\.acl$/, '.hosts')}${suffix}`
    const found = conf.has(key) ? key : `${DEFAULT}.hosts${suffix}`
    return conf.attempt(found, () => new MachineList(conf.get(found) ?? fallback))
  }
  const principal = client && isKerberosOn(conf) ? (conf.getTrimmed(client) ?? '') : ''
  return {
    client: principal === '' ? undefined : principal,
    users: list(acl, `${DEFAULT}.acl`, EVERYBODY),
    blockedUsers: list(`${acl}.blocked`, `${DEFAULT}.acl.blocked`, ''),
    hosts: machines('', EVERYBODY),
    blockedHosts: machines('.blocked', ''),
  }
}

interface Refusal {
  readonly message: string
  readonly audited: string
}

async function checkCaller(
  rule: Rule | undefined,
  protocol: string,
  caller: CallContext,
  network: Pick<Network, 'resolve' | 'reverse'>,
): Promise<Refusal | undefined> {
  const what = `interface ${protocol}`
  if (rule === undefined) {
    return { message: `Protocol ${what} is not known.`, audited: `an unknown protocol=${what}` }
  }
  const { host } = caller.remote
  const client = rule.client && (await principalFrom(rule.client, host, network))
  const isExpected = client === undefined || client === caller.principal
  const isListed = async (): Promise<boolean> =>
    (await rule.users.has(caller.user)) && !(await rule.blockedUsers.has(caller.user))
  if (!isExpected || !(await isListed())) {
    const cause =
      client === undefined
        ? 'denied by configured ACL'
        : `this service is only accessible by ${client}`
    const who = callerName(caller)
    return {
      message: `User ${who} is not authorized for protocol ${what}: ${cause}`,
      audited: `${who} for protocol=${what}: ${cause}`,
    }
  }
  if ((await rule.hosts.has(host, network)) && !(await rule.blockedHosts.has(host, network))) {
    return undefined
  }
  return {
    message: `Host ${host} is not authorized for protocol ${what}`,
    audited: ` for protocol=${what} from host = ${host}`,
  }
}

/**
 * Replaces `_HOST` in a configured principal with the host name of the caller's IP address. The DNS
 * lookup is skipped if the principal does not contain `_HOST`.
 */
async function principalFrom(
  configured: string,
  ip: string,
  network: Pick<Network, 'resolve' | 'reverse'>,
): Promise<string> {
  if (!configured.includes('/_HOST@')) return configured
  return principalAt(configured, await canonicalHostName(ip, network))
}
