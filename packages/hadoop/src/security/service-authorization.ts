/**
 * Decides which users and hosts may call which protocol (Java `ServiceAuthorizationManager`). The
 * ACLs come from `hadoop-policy.xml`, which is loaded into the configuration if
 * `hadoop.security.authorization` is on.
 */
import { within, type Logger, type Network, type Runtime } from '@baton/runtime'
import type { Configuration } from '../conf/index.ts'
import { canonicalHostName, isKerberosOn } from '../conf/index.ts'
import { GROUP_KEYS } from '../conf/hadoop-settings.ts'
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
import { AccessList, listedName } from './access-list.ts'
import { MachineList } from './machine-list.ts'
import { principalAt } from './server-principal.ts'
import type { UserGroups } from './user-groups.ts'

interface Policy {
  readonly acl: string
  /** The key that names the only principal that may call this protocol when Kerberos is on. */
  readonly client?: string
  readonly isForNameNodes?: boolean
}

const ZKFC: Policy = { acl: 'security.zkfc.protocol.acl' }
const POLICIES: Readonly<Record<string, Policy>> = {
  [HAServiceProtocol.name]: { acl: 'security.ha.service.protocol.acl' },
  [ZKFCProtocol.name]: ZKFC,
  [CONTROL_PROTOCOL]: ZKFC,
  [QJournalProtocol.name]: {
    acl: 'security.qjournal.service.protocol.acl',
    client: 'dfs.namenode.kerberos.principal',
    isForNameNodes: true,
  },
  [InterQJournalProtocol.name]: {
    acl: 'security.interqjournal.service.protocol.acl',
    client: 'dfs.journalnode.kerberos.principal',
  },
}
const DEFAULT = 'security.service.authorization.default'
const EVERYBODY = '*'
const NAMENODE_ADDRESS = /^dfs\.namenode\.(?:service)?rpc-address/
/** How long one of the cluster's daemons waits to learn whether it is in a blocked group. */
const DAEMON_WAIT_MS = 5_000
/**
 * The name of the logger to which Hadoop writes the result of each authorization check. Baton uses
 * the same name, because operators often send that logger's output to a separate audit file.
 */
const AUDIT = 'SecurityLogger.org.apache.hadoop.security.authorize.ServiceAuthorizationManager'

const UNKNOWN_GROUPS =
  'The server cannot tell whether this user is in a blocked group, and its log says why. ' +
  `List the user's groups in ${GROUP_KEYS.overrides.key}`

interface Rule {
  readonly client: string | undefined
  readonly users: AccessList
  readonly blockedUsers: AccessList
  readonly hosts: MachineList
  readonly blockedHosts: MachineList
  /** The hosts of the NameNodes, if the protocol is meant for them. */
  readonly nameNodeHosts: readonly string[]
}

/** Rejects with a `ServiceException` if the caller may not use the protocol. */
export type Authorize = (protocol: string, caller: CallContext) => Promise<void>

interface Options {
  readonly conf: Configuration
  readonly runtime: Pick<Runtime, 'clock' | 'network' | 'logger'>
  readonly groups: UserGroups
  /** The user as which this daemon and its peers run, if that is known. */
  readonly ownUser: string | undefined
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
    const refusal = await checkCaller(rules.get(protocol), protocol, caller, options)
    const fields = { user: who, protocol, host: caller.remote.host }
    if (refusal === undefined) {
      const text = `Authorization successful for ${who} for protocol=interface ${protocol}`
      return audit.info(fields, text)
    }
    audit.warn(fields, `Authorization failed for ${refusal.audited}`)
    throw new ServiceException(CLASS_AUTHORIZATION, refusal.message)
  }
}

/** Writes a refusal that no policy has caused to the audit log, and throws it. */
export function refuseCaller(
  logger: Logger,
  protocol: string,
  caller: CallContext,
  why: string,
): never {
  const user = callerName(caller)
  const fields = { logger: AUDIT, user, protocol, host: caller.remote.host }
  logger.warn(fields, `Authorization failed for ${user} for protocol=interface ${protocol}: ${why}`)
  const message = `User ${user} is not authorized for protocol interface ${protocol}: ${why}`
  throw new ServiceException(CLASS_AUTHORIZATION, message)
}

function readRule({ acl, client, isForNameNodes }: Policy, { conf, groups }: Options): Rule {
  const list = (key: string, otherwise: string, fallback: string): AccessList =>
    new AccessList(conf.get(key) ?? conf.get(otherwise) ?? fallback, groups)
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
    nameNodeHosts: isForNameNodes === true ? listNameNodeHosts(conf) : [],
  }
}

/** Skips a malformed address, because a JournalNode does not depend on these keys. */
function listNameNodeHosts(conf: Configuration): readonly string[] {
  return [...conf.keys()]
    .filter(key => NAMENODE_ADDRESS.test(key))
    .flatMap(key => /([\w.-]+):\d+$/.exec(conf.getTrimmed(key) ?? '')?.[1]?.toLowerCase() ?? [])
}

interface Refusal {
  readonly message: string
  readonly audited: string
}

async function checkCaller(
  rule: Rule | undefined,
  protocol: string,
  caller: CallContext,
  options: Options,
): Promise<Refusal | undefined> {
  const { network } = options.runtime
  const what = `interface ${protocol}`
  if (rule === undefined) {
    return { message: `Protocol ${what} is not known.`, audited: `an unknown protocol=${what}` }
  }
  const { host } = caller.remote
  const client = rule.client && (await principalFrom(rule.client, host, network))
  const isExpected = client === undefined || client === caller.principal
  const verdict = isExpected ? await judgeUser(rule, caller, options) : 'denied'
  if (verdict !== 'admitted') {
    const denial =
      client === undefined
        ? 'denied by configured ACL'
        : `this service is only accessible by ${client}`
    const cause = verdict === 'denied' ? denial : `${denial}. ${UNKNOWN_GROUPS}`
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
 * Applies the list of admitted users and the list of blocked users. A user who may be in a blocked
 * group is refused. The cluster's own daemons are the exception: a site that blocked them would not
 * work with Hadoop either, and a refused NameNode exits.
 */
async function judgeUser(
  rule: Rule,
  caller: CallContext,
  options: Options,
): Promise<'admitted' | 'denied' | 'mayBeBlocked'> {
  const user = listedName(caller.user, caller)
  if ((await rule.users.has(user, { rechecksNo: true })) !== true) return 'denied'
  const asked = rule.blockedUsers.has(user)
  const isUnknown = (await within(options.runtime.clock, DAEMON_WAIT_MS, asked)) === undefined
  if (isUnknown && (await isDaemon(rule, caller, options))) return 'admitted'
  const isBlocked = await asked
  if (isBlocked === undefined) return 'mayBeBlocked'
  return isBlocked ? 'denied' : 'admitted'
}

/**
 * A NameNode may run as another user than its JournalNodes, so it is also recognized by its host.
 * Without Kerberos, that opens nothing: any caller could claim to be this daemon's own user.
 */
async function isDaemon(
  { client, nameNodeHosts }: Rule,
  caller: CallContext,
  { runtime, ownUser }: Options,
): Promise<boolean> {
  const { user, principal, remote } = caller
  if (client !== undefined) return true
  if (ownUser !== undefined && listedName(user, caller) === listedName(ownUser, caller)) return true
  if (principal !== undefined) return nameNodeHosts.some(host => principal.includes(`/${host}@`))
  return new MachineList(nameNodeHosts.join(',')).has(remote.host, runtime.network)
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
