/** The rules that compare the configuration files with the running daemons. */
import { effectiveKey, suffixed } from '@baton/hadoop'
import { batonCmd } from '@baton/hadoop/cluster-commands'
import { isSerious } from '../comparison/differences.ts'
import { explainDifference } from '../comparison/findings.ts'
import { toCause } from '../findings.ts'
import { HOST_RULES, IDENTITY_RULE_NAMES } from '../rule-names.ts'
import { hostOf } from '../facts/answers.ts'
import { locate, toSubject } from '../status/evidence/daemons.ts'
import type { Finding as StatusFinding } from '../status/rules/index.ts'
import type { QuorumPart } from '../facts/member-list.ts'
import { NOUNS } from '../spare-text/words.ts'
import type { NameNodeStatus, StatusJson } from '../status/verdict/status.ts'
import { haveSameSubjects, isAbout, named, type Subject } from '../subjects.ts'
import type { Running, Server } from './facts.ts'
import { applyRules, type Finding, type Found, type Rule } from './findings.ts'
import { about, listSessionTimeouts } from './name-nodes.ts'
import { OPEN_ZNODE_RULES } from './open-znodes.ts'
import { findRequestLog } from './request-log.ts'
import { repeat, repeatStatus } from './status-findings.ts'
import { JOURNAL_ID_RULES } from './journal-id-rules.ts'

export interface Compared extends Running {
  /** The `zoo.cfg` files that `baton check` has read. */
  readonly zooCfgs: readonly Server[]
}

const QUORUM = 'ha.zookeeper.quorum'
const FENCING = 'dfs.ha.fencing.methods'
/**
 * The largest clock difference between hosts that is not reported. It allows for the one-second
 * resolution of the HTTP Date header and for the duration of the request.
 */
const CLOCK_MS_MAX = 2_000

/** Returns the findings of the status that `baton check` shows, and those of its own rules. */
export function judgeRunning(running: Compared): readonly Finding[] {
  const { site, statuses } = running
  return [
    ...statuses.flatMap(status => repeatStatus(site.conf, status)),
    ...applyRules(JOURNAL_ID_RULES, running),
    ...applyRules(RUNNING_RULES, running),
  ]
}

const RUNNING_RULES: readonly Rule<Compared>[] = [
  {
    name: 'nothing-answers',
    severity: 'notice',
    find: running => {
      if (running.statuses.length === 0 || answersAnything(running)) return []
      const why =
        'this host cannot reach any daemon of the cluster, so only the files were compared'
      return [
        {
          key: '',
          files: [],
          why,
          remedy: `run the check on the host of a NameNode, or use --offline. If the cluster should be running, see ${batonCmd('status')}`,
        },
      ]
    },
  },
  {
    name: 'standby-comparison',
    severity: 'notice',
    find: ({ statuses }) =>
      statuses.flatMap(status =>
        status.nameNodes.flatMap(({ id, differences = [] }) =>
          differences
            .filter(one => !isSerious(one) || one.kind === 'edits')
            .map(one => repeat(locate(status, explainDifference(id, one)))),
        ),
      ),
  },
  {
    name: 'no-answer',
    severity: 'warning',
    find: running =>
      answersAnything(running)
        ? running.statuses.flatMap(status => findSilentDaemons(running, status))
        : [],
  },
  {
    name: 'host-loss',
    severity: 'notice',
    find: ({ site, statuses }) =>
      statuses.flatMap(status => {
        const { hostLoss, nameNodes } = status
        // `hostLoss` predicts whether a failover would work if the active NameNode's host were
        // lost. This rule reports only the prediction "perhaps". A certain failure is reported by
        // other rules, and a certain success needs no report.
        if (hostLoss?.outcome !== 'perhaps' || hostLoss.isUnjudged) return []
        const active = nameNodes.find(({ state }) => state === 'active')?.id
        const why = `if the host of ${active} loses its power or its network, ${hostLoss.text}`
        const remedy = '"The lease" in deploy/manual/failover.md explains what is needed'
        const subject = toSubject(status, { kind: 'namenode', id: active ?? null })
        return [{ ...about(site.conf, FENCING, why, remedy), ...named([subject]) }]
      }),
  },
  {
    name: 'one-id-twice',
    severity: 'error',
    find: ({ servers }) => {
      const ids = new Set(servers.map(idOf).filter(id => id !== '0'))
      return [...ids].flatMap(id => {
        const same = servers.filter(server => idOf(server) === id).map(({ address }) => address)
        if (same.length < 2) return []
        const why = `the servers at ${same.join(' and ')} both run with the id ${id}, or these are two addresses of one server`
        const remedy = 'stop one of them: each myid must hold the N of the matching server.N line'
        return [{ key: 'myid', files: [], why, remedy }]
      })
    },
  },
  {
    name: 'not-restarted',
    severity: 'warning',
    find: ({ servers, zooCfgs }) =>
      servers.flatMap(({ address, values }) => {
        const given = zooCfgs.find(
          ({ myId }) => myId !== undefined && String(myId) === values.get('serverId'),
        )
        if (given === undefined) return []
        const { file, tickTimeMs, quorum } = given.config
        const now = {
          tickTime: tickTimeMs,
          initLimit: quorum?.initLimit,
          syncLimit: quorum?.syncLimit,
        }
        return Object.entries(now).flatMap(([key, value]) => {
          const runs = values.get(key)
          if (runs === undefined || runs === String(value)) return []
          const why = `the file has ${value}, but the server at ${address} runs with ${runs}`
          return [
            {
              key,
              files: [file],
              why,
              remedy: 'restart that server; if there are several, restart the leader last',
            },
          ]
        })
      }),
  },
  {
    name: 'session-time-out-running',
    severity: 'warning',
    find: ({ site, servers }) =>
      listSessionTimeouts(site.conf).flatMap(({ key, ms }) =>
        servers.flatMap(({ address, values }) => {
          const min = Number(values.get('minSessionTimeout') ?? 0)
          const max = Number(values.get('maxSessionTimeout') ?? Infinity)
          if (ms >= min && ms <= max) return []
          const why = `${ms} ms is outside the range that the server at ${address} allows, so the server uses ${ms < min ? min : max}`
          const remedy =
            'change this key, or change minSessionTimeout, maxSessionTimeout or tickTime in zoo.cfg'
          return [about(site.conf, key, why, remedy)]
        }),
      ),
  },
  { name: 'request-log', severity: 'notice', find: findRequestLog },
  {
    name: 'other-nameservices',
    severity: 'notice',
    find: ({ site, statuses, nameservices = [] }) => {
      const own = statuses.map(({ nameservice }) => nameservice)
      const others = nameservices.filter(id => !own.includes(id))
      if (others.length === 0) return []
      const isMissing = own.some(id => !nameservices.includes(id))
      const why = `the coordination service also has the znodes of ${others.join(', ')}, which these files do not name`
      const remedy = isMissing
        ? `${own.join(', ')} has no znode: if its name is misspelt, correct it, and do not format`
        : 'nothing, if they belong to other clusters'
      return [about(site.conf, 'dfs.nameservices', why, remedy)]
    },
  },
  ...OPEN_ZNODE_RULES,
  {
    name: 'znode-of-others',
    severity: 'error',
    find: ({ site: { conf }, statuses }) =>
      statuses
        .flatMap(({ namedNodes }) => namedNodes)
        .flatMap(({ znode, nameserviceId, namenodeId, port, zkfcPort }) => {
          const { findings = [] } = statuses.find(one => one.nameservice === nameserviceId) ?? {}
          if (findings.some(({ rule }) => rule === 'foreign-election')) return []
          const known = conf.getTrimmedStrings(suffixed('dfs.ha.namenodes', nameserviceId))
          const list = suffixed('dfs.ha.namenodes', nameserviceId)
          const own = named([{ nameservice: nameserviceId, kind: 'znode', id: znode, host: null }])
          const remedy =
            'give the host of that controller the same configuration files as this host, and restart the controller'
          if (!known.includes(namenodeId)) {
            const why = `${znode} names ${namenodeId}, which is not one of ${known.join(', ')}: a controller runs with a different configuration`
            return [{ ...about(conf, list, why, remedy), ...own }]
          }
          const ports = [
            [portKey(conf, nameserviceId, namenodeId), port],
            [effectiveKey(conf, 'dfs.ha.zkfc.port', nameserviceId, namenodeId), zkfcPort],
          ] as const
          return ports.flatMap(([key, ran]) => {
            const value = conf.getTrimmed(key) ?? ''
            const ours = /(?:^|:)(\d+)\/?$/.exec(value)?.[1] ?? '8020'
            if (Number(ours) === ran) return []
            const why = `the file has port ${ours}, but ${znode} has port ${ran}: the controller of ${namenodeId} runs with a different configuration, and a failover would fence the wrong port`
            return [{ ...about(conf, key, why, remedy), ...own }]
          })
        }),
  },
  {
    name: 'clocks',
    severity: 'warning',
    find: ({ clocks }) => {
      const [first, ...others] = [...clocks].sort((a, b) => a.aheadMs - b.aheadMs)
      const last = others.at(-1)
      if (first === undefined || last === undefined) return []
      const apart = last.aheadMs - first.aheadMs
      if (apart <= CLOCK_MS_MAX) return []
      const why = `the clock of ${last.host} is ${Math.round(apart / 1_000)} s ahead of that of ${first.host}: logs and ${batonCmd('explain')} show events in the wrong order, and Kerberos fails at a difference of 5 min`
      return [{ key: 'clock', files: [], why, remedy: 'run chrony or ntpd on all hosts' }]
    },
  },
  {
    name: 'web-untrusted',
    severity: 'warning',
    find: ({ unreadableClocks }) =>
      unreadableClocks.map(({ host, why }) => ({
        key: 'clock',
        files: [],
        why: `the clock of ${host} was not compared, because HTTPS to its web port failed: ${why}`,
        remedy: 'correct ssl-client.xml, which NameNodes and JournalNodes also use to fetch edits',
      })),
  },
]

/**
 * Joins the findings about the files with those about the running daemons. Both may advise on a
 * method that fences nothing. Only the daemons know whether the lease works, and only the files know
 * where the method stands, so that becomes one finding.
 */
export function joinFindings(
  ofFiles: readonly Finding[],
  ofAllDaemons: readonly Finding[],
): readonly Finding[] {
  // The files and the daemons may show the same wrong id or address.
  const ofDaemons = ofAllDaemons.filter(found =>
    ofFiles.every(one => one.rule !== found.rule || !haveSameSubjects(one, found)),
  )
  // The controllers may have the method from the files of another host.
  const isIdle = ({ rule }: Finding): boolean => rule === 'fences-nothing'
  if (!ofDaemons.some(isIdle)) return [...ofFiles, ...ofDaemons]
  const files = ofFiles.filter(isIdle).flatMap(one => one.files)
  return [
    ...ofFiles.filter(one => !isIdle(one)),
    ...ofDaemons.map(one => (isIdle(one) ? { ...one, files } : one)),
  ]
}

function idOf({ values }: Running['servers'][number]): string {
  return values.get('serverId') ?? '0'
}

function portKey(conf: Running['site']['conf'], nameservice: string, id: string): string {
  const service = suffixed('dfs.namenode.servicerpc-address', nameservice, id)
  return conf.has(service) ? service : suffixed('dfs.namenode.rpc-address', nameservice, id)
}

interface Daemon extends Pick<NameNodeStatus, 'address' | 'silence' | 'isRefusing' | 'isDenied'> {
  readonly key: string
  readonly what: string
  readonly subject: Subject
}

function listDaemons(conf: Running['site']['conf'], status: StatusJson): readonly Daemon[] {
  const { nameservice, nameNodes, coordinationServers, journalNodes } = status
  const ofNameNodes = nameNodes.flatMap((node): readonly Daemon[] => {
    const { id, controller } = node
    const subject = toSubject(status, { kind: 'namenode', id })
    const own = { ...node, key: portKey(conf, nameservice, id), what: `NameNode ${id}`, subject }
    if (controller === null) return [own]
    const ofController = {
      key: effectiveKey(conf, 'dfs.ha.zkfc.port', nameservice, id),
      address: controller.address,
      what: `the controller of ${id}`,
      subject: toSubject(status, { kind: 'zkfc', id }),
      ...(!controller.isAlive && { silence: 'no answer' }),
    }
    return [own, ofController]
  })
  const toMember =
    (kind: QuorumPart, key: string) =>
    (one: Pick<Daemon, 'address'>): Daemon => {
      const subject = toSubject(status, { kind, id: one.address })
      return { ...one, key, what: `this ${NOUNS[kind]}`, subject }
    }
  const editsKey = effectiveKey(conf, 'dfs.namenode.shared.edits.dir', nameservice)
  return [
    ...ofNameNodes,
    ...coordinationServers.map(toMember('server', QUORUM)),
    ...journalNodes.map(toMember('journalnode', editsKey)),
  ]
}

function answersAnything({ site, statuses }: Running): boolean {
  return statuses
    .flatMap(status => listDaemons(site.conf, status))
    .some(({ silence, isRefusing }) => silence === undefined || isRefusing)
}

function findSilentDaemons({ site: { conf } }: Running, status: StatusJson): readonly Found[] {
  const { findings } = status
  // During a conversion, the daemons must start in the order that this finding gives.
  if (findings.some(({ rule }) => rule === 'without-ha')) return []
  // Routers have no controllers, and this finding names the silent servers.
  if (findings.some(({ rule }) => rule === 'unidentified-servers')) return []
  const cause = findings.find(({ rule }) => rule === 'not-let-in')
  const blame = cause && { causedBy: toCause(cause) }
  return listDaemons(conf, status).flatMap(daemon => {
    const { key, address, what, subject, silence, isRefusing } = daemon
    // The status has one finding for all denials.
    if (silence === undefined || daemon.isDenied) return []
    if (isRefusing) {
      const why = `${what} runs at ${address}, but refuses this command: ${silence}`
      const remedy = "run the check on the host of a NameNode, as the NameNode's user"
      const found = about(conf, key, why, `${remedy}. If you did, let it admit that user`)
      return [{ ...found, ...named([subject]), ...blame }]
    }
    const why = `${what} cannot be reached at ${address}: ${silence}`
    const remedy = `check this address. If it is right, ${batonCmd('status')} says how to tell a stopped daemon from a firewall`
    const found = about(conf, key, why, remedy)
    return [
      {
        ...found,
        ...named([subject]),
        ...blameHost(findings, daemon),
        ...logsOf(findings, daemon),
      },
    ]
  })
}

/** Repeats what the findings of the status say about the daemon's log. */
function logsOf(
  findings: readonly StatusFinding[],
  { subject, address }: Daemon,
): Pick<Found, 'logs' | 'logHosts'> {
  const log = findings
    .flatMap(({ logs = [] }) => logs)
    .find(one => haveSameSubjects(one, { subjects: [subject] }))
  if (log !== undefined) return { logs: [log] }
  const host = hostOf(address)
  return findings.some(({ logHosts }) => logHosts?.includes(host)) ? { logHosts: [host] } : {}
}

/** Names the finding about the daemon's host as the cause, if there is one. */
function blameHost(
  findings: readonly StatusFinding[],
  { subject, address }: Daemon,
): Pick<Found, 'causedBy'> {
  const own = findings.filter(one => haveSameSubjects(one, { subjects: [subject] }))
  const whole = findings.filter(
    one => isAbout(one, 'host', hostOf(address)) || one.rule === 'host-cut-off',
  )
  // A daemon that is part of a lost majority has no finding of its own.
  const causes = own.length > 0 ? own.flatMap(({ causedBy }) => causedBy ?? []) : whole
  const cause = causes.find(({ rule }) =>
    [...HOST_RULES, ...IDENTITY_RULE_NAMES].some(name => name === rule),
  )
  return cause === undefined ? {} : { causedBy: toCause(cause) }
}
