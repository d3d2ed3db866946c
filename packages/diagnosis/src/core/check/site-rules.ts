/** The rules of `baton check` for the core-site.xml and hdfs-site.xml of a single host. */
import { parseConnectString } from '@baton/client'
import {
  addressOf,
  effectiveKey,
  getNameNodeIds,
  getNameServiceIds,
  hasNameNodeKeys,
  HADOOP_SETTINGS,
  isAutomaticFailoverEnabled,
  automaticFailoverKey,
  CONTROLLER_KEYS,
  isKerberosOn,
  isLoopbackOrAny,
  mayBeRouters,
  misspeltNameService,
  openWebAddresses,
  ProblemCollector,
  QJOURNAL_MAJORITY_KEYS,
  SSH_KEYS,
  suffixed,
  zkfcAddress,
  type Configuration,
  WEB_REFUSAL_ADVICE,
} from '@baton/hadoop'
import { batonCmd, batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import { parseQuorumUri } from '@baton/journal'
import { formatAddress, nearest, type Address } from '@baton/runtime'
import {
  BadFencingConfigurationError,
  FENCING_METHODS_KEY,
  idleProgram,
  parseChecks,
  parseFencingMethods,
  SHELL_CHECKS,
} from '@baton/zkfc'
import type { Setting } from '@baton/runtime/settings'
import { ZKFC_KEYS } from '@baton/zkfc/settings'
import { listNameservices, named } from '../subjects.ts'
import { SITE_SETTINGS } from '../known-keys.ts'
import { ADVICE_WITHOUT_HA } from '../status/rules/conversion.ts'
import type { Site } from './facts.ts'
import type { Found, Rule } from './findings.ts'
import { NAMENODE_REFUSAL_RULES } from './name-node-refusals.ts'
import {
  about,
  findFilesThatSet,
  isSet,
  joinRpcAddresses,
  nameNodesOf,
  nameservicesOf,
  type NameNode,
} from './name-nodes.ts'
import { listPlaces } from './identity-rules.ts'

const RPC_ADDRESS = 'dfs.namenode.rpc-address'
const QUORUM = 'ha.zookeeper.quorum'
const AUTHORIZATION = 'hadoop.security.authorization'
const REQUIRES_ADMIN = 'hadoop.security.instrumentation.requires.admin'
const SHARED_EDITS = 'dfs.namenode.shared.edits.dir'

export const SITE_RULES: readonly Rule<Site>[] = [
  {
    name: 'unreadable',
    severity: 'error',
    find: ({ conf }) => {
      const problems = new ProblemCollector()
      const views = [conf, ...nameNodesOf(conf).map(node => node.conf)]
      for (const one of [...SITE_SETTINGS, ...HADOOP_SETTINGS]) {
        for (const view of views) problems.read<unknown>(() => view.read(one), undefined)
      }
      problems.throwIfAny()
      return []
    },
  },
  {
    name: 'no-nameservice',
    severity: 'error',
    find: ({ conf, directory }) => {
      const ids = getNameServiceIds(conf)
      const misspelt = ids.flatMap(id => misspeltNameService(conf, id) ?? [])
      if (misspelt.length > 0) {
        const remedy = 'spell the nameservice the same way in every key of hdfs-site.xml'
        return misspelt.map(why => about(conf, 'dfs.nameservices', why, remedy))
      }
      // A missing nameservice is normally reported. But a host that runs only a JournalNode needs
      // no nameservice. Such a host is recognized by a `dfs.journalnode.*` key in its files.
      const isOther = [...conf.keys()].some(
        key => /^dfs\.journalnode\./.test(key) && isSet(conf, key),
      )
      if (nameNodesOf(conf).length > 0 || isOther) return []
      const why = 'the files define no nameservice with NameNodes, so nothing can fail over'
      return [{ key: 'dfs.nameservices', files: [directory], why, remedy: ADVICE_WITHOUT_HA }]
    },
  },
  {
    name: 'one-namenode',
    severity: 'error',
    find: ({ conf }) =>
      nameservicesOf(conf).flatMap(id => {
        const key = suffixed('dfs.ha.namenodes', id)
        if (getNameNodeIds(conf, id).length !== 1) return []
        const why = 'names only one NameNode, so there is no standby to take over'
        return [about(conf, key, why, 'list at least two, such as nn1,nn2')]
      }),
  },
  {
    name: 'no-address',
    severity: 'error',
    find: ({ conf }) =>
      nameNodesOf(conf).flatMap(({ nameserviceId, namenodeId }) => {
        const key = suffixed(RPC_ADDRESS, nameserviceId, namenodeId)
        if (isSet(conf, key)) return []
        const listed = suffixed('dfs.ha.namenodes', nameserviceId)
        const why = `is not set, and ${listed} names ${namenodeId}`
        const remedy = `set it to host:port, or remove ${namenodeId} from the list`
        return [{ key, files: findFilesThatSet(conf, listed), why, remedy }]
      }),
  },
  ...NAMENODE_REFUSAL_RULES,
  {
    name: 'address-of-nobody',
    severity: 'warning',
    find: ({ conf }) => {
      const ids = nameNodesOf(conf).map(node => `${node.nameserviceId}.${node.namenodeId}`)
      const nameservices = nameservicesOf(conf)
      const known = new Set(ids)
      return conf.keysWithPrefix(`${RPC_ADDRESS}.`).flatMap(key => {
        const id = key.slice(RPC_ADDRESS.length + 1)
        if (known.has(id) || !nameservices.some(ns => id.startsWith(`${ns}.`))) return []
        const near = nearest(id, ids)
        const hint = near === undefined ? '' : `; did you mean ${near}?`
        const why = `belongs to no NameNode of dfs.ha.namenodes (${ids.join(', ')})${hint}`
        return [about(conf, key, why, 'correct the id, or remove the line')]
      })
    },
  },
  {
    name: 'port-twice',
    severity: 'error',
    find: ({ conf }) => {
      const byAddress = new Map<string, Listener>()
      return listListeners(conf).flatMap(listener => {
        const text = formatAddress(listener.address).toLowerCase()
        const other = byAddress.get(text)
        if (other === undefined || other.what === listener.what) {
          byAddress.set(text, listener)
          return []
        }
        const why = `${text} is both ${listener.what} and ${other.what} (${other.key})`
        const files = findFilesThatSet(conf, listener.key, other.key)
        return [{ key: listener.key, files, why, remedy: 'give them different ports or hosts' }]
      })
    },
  },
  {
    name: 'loopback',
    severity: 'error',
    find: ({ conf }) => {
      const nodes = listPlaces(conf)
      const local = nodes.filter(({ host }) => isLoopbackOrAny(host))
      if (local.length === nodes.length) return []
      return local.map(({ key, host }) => {
        const why = `${host} is a local address: other hosts cannot reach this NameNode`
        return about(conf, key, why, 'use a host name that the other hosts can reach')
      })
    },
  },
  {
    name: 'no-fencing',
    severity: 'error',
    find: ({ conf }) =>
      checkFencing(conf, ({ methods, problem }) => {
        if (hasOnlyClientSettings(conf)) return ONLY_CLIENT_SETTINGS
        const remedy = 'configure sshfence, as at the beginning of deploy/manual/fencing.md'
        if (problem !== undefined) return { why: problem, remedy }
        if (methods.length > 0) return undefined
        const why = 'names no method: this NameNode can never be fenced'
        return { why, remedy }
      }),
  },
  {
    name: 'fences-nothing',
    severity: 'warning',
    find: ({ conf }) =>
      checkFencing(conf, ({ methods }) => {
        const idle = methods.find(isIdle)
        if (idle === undefined) return undefined
        const why = `${idle} fences nothing, but counts as a success. A valid lease is still awaited. Without one, the old active NameNode may keep answering reads with old data`
        // Without such a method, a lost host is replaced only if the lease works.
        const remedy = methods.every(isIdle)
          ? 'put sshfence on a line before it'
          : `remove it only when the lease works, or when another method can switch a host off. ${batonCmd('status')} says whether the lease works`
        return { why, remedy }
      }),
  },
  { name: 'fencing-check-unused', severity: 'warning', find: ({ conf }) => findUnusedChecks(conf) },
  {
    name: 'ssh-alone',
    severity: 'warning',
    find: ({ conf }) =>
      checkFencing(conf, ({ methods }, own) => {
        if (methods.length === 0 || !methods.every(method => /^[\w.]*ssh/i.test(method)))
          return undefined
        // A configuration with only sshfence is safe if JournalNodes are used and the controller's
        // lease is enabled. A controller that is cut off from the network then suspends its own
        // NameNode when the lease time has passed. So the standby can take over even if sshfence
        // fails.
        if (hasLease(own)) return undefined
        const why =
          'sshfence alone cannot fence a host without power or network: no NameNode would take over'
        return {
          why,
          remedy: 'add a second method that can switch the host off: deploy/manual/fencing.md',
        }
      }),
  },
  {
    name: 'no-automatic-failover',
    severity: 'notice',
    find: ({ conf }) =>
      nameservicesOf(conf).flatMap(id => {
        if (isAutomaticFailoverEnabled(conf, id)) return []
        const key = automaticFailoverKey(conf, id)
        const why = `is not true: ${id} has no automatic failover, and its controllers do not start`
        return [about(conf, key, why, 'set it to true in hdfs-site.xml, and run the controllers')]
      }),
  },
  {
    name: 'no-shared-edits',
    severity: 'warning',
    find: ({ conf }) =>
      nameNodesOf(conf).flatMap(node => {
        if ((node.conf.getTrimmed(SHARED_EDITS) ?? '') !== '' || hasOnlyClientSettings(conf))
          return []
        const why = `is not set for ${node.namenodeId}: a standby has no edits to read; is it misspelt?`
        const files = filesListing(conf, node)
        return [
          {
            key: SHARED_EDITS,
            files,
            why,
            remedy: 'set it, for example to qjournal://jn1:8485;jn2:8485;jn3:8485/ID',
          },
        ]
      }),
  },
  {
    name: 'jmx-locked',
    severity: 'warning',
    find: ({ conf }) => {
      if (nameNodesOf(conf).length === 0 || !isJmxLocked(conf)) return []
      const why =
        "only dfs.cluster.administrators may read the NameNodes' /jmx, and the controllers are not among them: they give up a long activation, and hand no role over"
      return [about(conf, REQUIRES_ADMIN, why, WEB_REFUSAL_ADVICE.webForbidden)]
    },
  },
  { name: 'health-backoff', severity: 'warning', find: ({ conf }) => findHealthBackoff(conf) },
  {
    name: 'no-policy',
    severity: 'warning',
    find: ({ conf, directory, isHere }) => {
      // The copy of another host's files may be incomplete.
      if (!isHere || conf.getTrimmed(AUTHORIZATION)?.toLowerCase() !== 'true') return []
      if ([...conf.keys()].some(key => key.startsWith('security.') && isSet(conf, key))) return []
      const why = `is true, but ${directory} has no hadoop-policy.xml with ACLs, so the controller and the JournalNode restrict no user and no host`
      const remedy = "copy the hadoop-policy.xml that Hadoop's daemons use into that directory"
      return [about(conf, AUTHORIZATION, why, remedy)]
    },
  },
  {
    name: 'quorum-size',
    severity: 'warning',
    find: ({ conf }) =>
      listQuorums(conf).flatMap(({ key, what, all }) => {
        const why = describeWeakness(all, what)
        if (why === undefined) return []
        return [about(conf, key, why, 'use three on separate hosts, which tolerates one failure')]
      }),
  },
  {
    name: 'time-out',
    severity: 'warning',
    find: ({ conf }) => {
      const found = TIME_OUTS.flatMap(({ setting, isWrong, why, remedy }) =>
        nameNodesOf(conf).flatMap(({ conf: own, nameserviceId, namenodeId }) => {
          const ms = own.read(setting)
          if (!isSet(own, setting.key) || !isWrong(ms, own)) return []
          // Only some of these keys take a suffix.
          const specific = effectiveKey(conf, setting.key, nameserviceId, namenodeId)
          const key = conf.get(specific) === own.get(setting.key) ? specific : setting.key
          const usual = `${setting.default} is the default${remedy ?? ''}`
          return [about(conf, key, `${ms} ms: ${why}`, usual)]
        }),
      )
      return [...new Map(found.map(one => [`${one.key} ${one.why}`, one])).values()]
    },
  },
]

const ONLY_CLIENT_SETTINGS = {
  why: `is not set, and neither is ${SHARED_EDITS}: these files have only the settings of clients, like those that Cloudera Manager writes to /etc/hadoop/conf`,
  remedy: `give Baton the files of the daemons: see "With Ambari or Cloudera Manager" in deploy/manual/migrate.md. On the host of an application, run ${batonCmd('check', '--client')}`,
}

/** True if the files tell clients how to fail over, and have none of the keys that NameNodes need for it. */
function hasOnlyClientSettings(conf: Configuration): boolean {
  const hasKey = (start: string): boolean =>
    conf.keysWithPrefix(start).some(key => isSet(conf, key))
  const ofDaemons = [FENCING_METHODS_KEY, 'dfs.namenode.shared']
  return hasKey('dfs.client.failover.proxy.provider') && !ofDaemons.some(hasKey)
}

/**
 * Follows Hadoop 3.5 `HttpServer2.isInstrumentationAccessAllowed`. With Kerberos, the files do not
 * show whether a list of administrators includes the controllers, so only an empty one counts.
 */
function isJmxLocked(conf: Configuration): boolean {
  const isOn = (key: string): boolean => conf.getTrimmed(key)?.toLowerCase() === 'true'
  if (!isOn(REQUIRES_ADMIN) || !isOn(AUTHORIZATION)) return false
  const admins = conf.getTrimmed('dfs.cluster.administrators')?.match(/[^\s,]+/g) ?? []
  if (isKerberosOn(conf)) return admins.length === 0
  const reader = conf.getTrimmed('hadoop.http.staticuser.user') ?? 'dr.who'
  return !admins.some(name => name === '*' || name === reader)
}

const LIFELINE_ADDRESS = 'dfs.namenode.lifeline.rpc-address'

/** Follows Hadoop 3.4.3 `Server.getClientBackoffEnable`: a port cannot turn the general key off. */
function findHealthBackoff(conf: Configuration): readonly Found[] {
  const found = nameNodesOf(conf).flatMap(({ nameserviceId, namenodeId }) => {
    const at = (base: string) => addressOf(conf, suffixed(base, nameserviceId, namenodeId))
    const own = at(LIFELINE_ADDRESS) ?? at('dfs.namenode.servicerpc-address')
    const clientPort = at(RPC_ADDRESS)?.port
    const keys = ['ipc.backoff.enable', `ipc.${own?.port ?? clientPort}.backoff.enable`]
    const key = keys.find(one => conf.getTrimmed(one)?.toLowerCase() === 'true')
    if (key === undefined || clientPort === undefined) return []
    const why =
      "lets an overloaded NameNode reject its health checks. Hadoop's controller then fails over at once, and Baton's if that outlasts its wait for a busy NameNode. Fencing usually kills the NameNode"
    const add =
      own === undefined ? `set ${LIFELINE_ADDRESS}.${nameserviceId}.ID for each NameNode, and ` : ''
    const remedy = `${add}turn backoff on only for the clients' port. Then restart the NameNodes one at a time, the active one after ${batonCmdOnOne('switchover')}, and each controller after its NameNode`
    const all = named([{ nameservice: nameserviceId, kind: 'namenode', id: null, host: null }])
    return [{ ...about(conf, key, why, remedy), ...all }]
  })
  return [...new Map(found.map(one => [`${one.key} ${listNameservices(one)}`, one])).values()]
}

function isIdle(method: string): boolean {
  const [, argument] = /^(?:shell|[\w.]*ShellCommandFencer)\((.*)\)$/s.exec(method) ?? []
  return argument !== undefined && idleProgram(argument) !== undefined
}

const TIME_OUTS: readonly {
  readonly setting: Setting<number>
  readonly isWrong: (ms: number, conf: Configuration) => boolean
  readonly why: string
  /** Extra advice, which is appended to the finding's sentence about the key's default value. */
  readonly remedy?: string
}[] = [
  {
    setting: CONTROLLER_KEYS.healthTimeoutMs,
    isWrong: ms => ms < 5_000,
    why: 'a pause of that length in the NameNode, for example for garbage collection, causes a failover',
    remedy: '; choose more than the longest pause in its log',
  },
  {
    setting: CONTROLLER_KEYS.sessionTimeoutMs,
    isWrong: ms => ms < 4_000,
    why: 'a leader election in the coordination service may take longer than this timeout, which causes an unnecessary failover',
  },
  {
    setting: CONTROLLER_KEYS.sessionTimeoutMs,
    isWrong: (ms, conf) => ms > conf.read(CONTROLLER_KEYS.healthTimeoutMs),
    why: 'it takes longer to detect a dead host than a hung NameNode (ha.health-monitor.rpc-timeout.ms)',
    remedy: '; choose less than ha.health-monitor.rpc-timeout.ms, or increase that',
  },
  {
    setting: CONTROLLER_KEYS.gracefulFenceTimeoutMs,
    isWrong: ms => ms > 30_000,
    why: 'if the old active NameNode hangs, the failover waits this long before it fences that NameNode',
  },
  {
    setting: CONTROLLER_KEYS.newActiveTimeoutMs,
    isWrong: ms => ms < 20_000,
    why: 'a standby that has many edits to read may need longer to become active',
  },
  {
    setting: ZKFC_KEYS.leaseMs,
    isWrong: (ms, conf) => ms > (conf.read(QJOURNAL_MAJORITY_KEYS.writeTxnsMs) * 2) / 3,
    why: 'a NameNode that is cut off may exit before its lease ends, so this lease mostly delays a takeover',
    remedy: '; choose at most two thirds of dfs.qjournal.write-txns.timeout.ms, or increase that',
  },
  {
    setting: SSH_KEYS.connectTimeoutMs,
    isWrong: ms => ms > 30_000,
    why: 'if the host of the old active NameNode is down, the failover waits this long before it tries the next fencing method',
    remedy: ', and less is enough within one data center',
  },
]

/**
 * Returns the files that set `dfs.ha.namenodes` for this NameNode's nameservice. A finding about a
 * missing key names these files as the place to add the key.
 */
function filesListing(conf: Configuration, { nameserviceId }: NameNode): readonly string[] {
  return findFilesThatSet(conf, suffixed('dfs.ha.namenodes', nameserviceId))
}

interface Methods {
  readonly methods: readonly string[]
  readonly problem: string | undefined
}

/**
 * Runs `judgeMethods` on the configured fencing methods, and returns its findings. Each
 * configuration key that lists fencing methods is checked once, even if several NameNodes use it.
 */
function checkFencing(
  conf: Configuration,
  judgeMethods: (methods: Methods, own: Configuration) => Pick<Found, 'why' | 'remedy'> | undefined,
): readonly Found[] {
  const all = nameNodesOf(conf).flatMap(node => {
    const found = judgeMethods(readMethods(node.conf), node.conf)
    if (found === undefined) return []
    const key = effectiveKey(conf, FENCING_METHODS_KEY, node.nameserviceId, node.namenodeId)
    const files = isSet(conf, key) ? findFilesThatSet(conf, key) : filesListing(conf, node)
    return [{ key, files, ...found }]
  })
  return [...new Map(all.map(one => [one.key, one])).values()]
}

/** Finds the checks that never run. One key may hold the checks for the methods of all NameNodes. */
function findUnusedChecks(conf: Configuration): readonly Found[] {
  const nodes = nameNodesOf(conf)
  if (nodes.some(node => readMethods(node.conf).problem !== undefined)) return []
  const methods = nodes.flatMap(node => readMethods(node.conf).methods)
  const found = nodes.flatMap(({ conf: own, nameserviceId, namenodeId }) => {
    const key = effectiveKey(conf, SHELL_CHECKS.key, nameserviceId, namenodeId)
    const lines = parseFencingMethods(own.get(FENCING_METHODS_KEY) ?? '')
    const value = own.getTrimmed(SHELL_CHECKS.key) ?? ''
    // A controller reports the mistakes in a file, which only its user may read.
    if (value.startsWith('@')) return []
    return parseChecks(value, lines).flatMap(({ method = '', command }, at) => {
      if (command.ok && methods.includes(method)) return []
      const why = command.ok
        ? `check ${at + 1} does not begin with an exact line of ${FENCING_METHODS_KEY}`
        : command.reason
      return about(
        conf,
        key,
        why,
        'correct or remove that line: "Rehearsals" in deploy/manual/fencing.md',
      )
    })
  })
  return [...new Map(found.map(one => [`${one.key} ${one.why}`, one])).values()]
}

function readMethods(conf: Configuration): Methods {
  try {
    const lines = parseFencingMethods(conf.get(FENCING_METHODS_KEY) ?? '')
    return { methods: lines.map(({ text }) => text), problem: undefined }
  } catch (error) {
    if (!(error instanceof BadFencingConfigurationError)) throw error
    return { methods: [], problem: error.why }
  }
}

interface Listener {
  readonly key: string
  readonly what: string
  readonly address: Address
}

/** Lists every address that the files assign to a daemon. */
function listListeners(conf: Configuration): readonly Listener[] {
  const nameservices = nameservicesOf(conf)
  const firstNames = new Map(nameservices.toReversed().map(id => [joinRpcAddresses(conf, id), id]))
  const nodes = nameNodesOf(conf).flatMap(({ nameserviceId, namenodeId }) => {
    const first = firstNames.get(joinRpcAddresses(conf, nameserviceId))
    const name = nameservices.length > 1 ? `${namenodeId} of ${first}` : namenodeId
    const at = (base: string): string => suffixed(base, nameserviceId, namenodeId)
    if (!isSet(conf, at(RPC_ADDRESS))) return []
    const keyOf = (base: string): string => effectiveKey(conf, base, nameserviceId, namenodeId)
    const own = [
      ['dfs.namenode.servicerpc-address', 'the service port'],
      [RPC_ADDRESS, 'the RPC port'],
      [LIFELINE_ADDRESS, 'the lifeline port'],
    ].flatMap(([base = '', what]) => {
      const address = addressOf(conf, at(base))
      return address === undefined ? [] : [{ key: at(base), what: `${what} of ${name}`, address }]
    })
    const isAutomatic = isAutomaticFailoverEnabled(conf, nameserviceId)
    // These may be Routers, which have other web ports and no controllers.
    if (!isAutomatic && !hasNameNodeKeys(conf, nameserviceId)) return own
    if (mayBeRouters(conf, nameserviceId)) return own
    const web = openWebAddresses(conf, { nameserviceId, namenodeId }).map(
      ({ scheme, address }) => ({
        key: keyOf(`dfs.namenode.${scheme}-address`),
        what: `the ${scheme === 'http' ? 'web' : 'HTTPS'} port of ${name}`,
        address,
      }),
    )
    const controller = zkfcAddress(conf, nameserviceId, namenodeId)
    return [
      ...own,
      ...web,
      {
        key: keyOf('dfs.ha.zkfc.port'),
        what: `the port of the controller of ${name}`,
        address: controller,
      },
    ]
  })
  const services = listQuorums(conf).flatMap(({ key, what, all }) =>
    all.map(address => ({ key, what: `one of the ${what}`, address })),
  )
  return [...nodes, ...services]
}

interface NamedList {
  readonly key: string
  readonly what: string
  readonly all: readonly Address[]
}

/**
 * Returns the groups of servers in the configuration that work only while a majority is up: the
 * coordination servers and the JournalNodes.
 */
export function listQuorums(conf: Configuration): readonly NamedList[] {
  const found = new Map<string, NamedList>()
  for (const { nameserviceId, namenodeId, conf: own } of nameNodesOf(conf)) {
    const quorum = own.getTrimmed(QUORUM) ?? ''
    const edits = own.getTrimmed(SHARED_EDITS) ?? ''
    const keyOf = (base: string): string => effectiveKey(conf, base, nameserviceId, namenodeId)
    if (quorum !== '') {
      const key = keyOf(QUORUM)
      const all = own.attempt(QUORUM, () => parseConnectString(quorum).servers)
      found.set(key, { key, what: 'coordination servers', all })
    }
    if (edits.startsWith('qjournal://')) {
      const key = keyOf(SHARED_EDITS)
      const { all } = own.attempt(SHARED_EDITS, () => parseQuorumUri(edits))
      found.set(key, { key, what: 'JournalNodes', all })
    }
  }
  return [...found.values()]
}

/**
 * Returns a text that explains why a quorum with these server addresses tolerates fewer failures
 * than it could. Returns undefined if the list of addresses has no such weakness.
 */
export function describeWeakness(all: readonly Address[], what: string): string | undefined {
  const count = all.length
  const each = new Set(all.map(address => formatAddress(address).toLowerCase()))
  const hosts = new Set(all.map(({ host }) => host.toLowerCase()))
  if (each.size < count)
    return `names one of the ${what} twice, so the list has fewer servers than entries`
  if (count === 1) return `names only one of the ${what}: if it fails, no failover is possible`
  if (count === 2) return `two ${what} tolerate no failure`
  if (hosts.size === 1)
    return `all ${what} are on ${[...hosts].join()}: one host failure takes all of them down`
  if (count % 2 === 0) return `${count} ${what} tolerate no more failures than ${count - 1}`
  return undefined
}

/** `own` is the configuration of one NameNode. If it lacks its shared edits, those of the others decide. */
function hasLease(own: Configuration): boolean {
  const keys = own.getTrimmed(SHARED_EDITS)
    ? [SHARED_EDITS]
    : [...own.keys()].filter(key => key.startsWith(SHARED_EDITS))
  const isOnJournal = keys.some(key => own.getTrimmed(key)?.startsWith('qjournal:') === true)
  return isOnJournal && own.getTrimmed(ZKFC_KEYS.leaseMs.key) !== '0'
}
