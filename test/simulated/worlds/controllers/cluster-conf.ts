import { Configuration } from '@baton/hadoop'
import { SSH_CONNECT_MS } from './fences.ts'
import { SHARED_EDITS } from './journal-quorum.ts'

/*
 * The configuration of the simulated cluster, which has one nameservice. The timeouts are short, so
 * that many failovers fit into a minute of virtual time. Sessions and health checks time out after
 * 4 s, and fencing commands after 3 s.
 */
export const NAMESERVICE = 'mycluster'
export const ZOOKEEPER_PORT = 2181
export const RPC_PORT = 8020
export const ZKFC_PORT = 8019
export const SESSION_TIMEOUT_MS = 4000
export const HEALTH_TIMEOUT_MS = 4000
/** How long Hadoop's controller would wait for a thread dump, in the runs with web ports. */
export const DUMP_TIMEOUT_MS = 5000
export const ACTIVATION_TIMEOUT_MS = 4000
export const FENCE_LIMIT_MS = 3000
export const LEASE_MS = 2000
export const JOURNAL_TIMEOUT_MS = 3000
/**
 * The time that a controller may need after a restart or a stall to freeze (SIGSTOP) its NameNode:
 * half the lease time, and half a second to start.
 */
export const BACK_MS = LEASE_MS / 2 + 500
/** How long a suspended NameNode keeps its role: the health check timeout. */
export const HUNG_LIMIT_MS = HEALTH_TIMEOUT_MS
export const PARENT = `/hadoop-ha/${NAMESERVICE}`

const JOURNAL_CALLS = [
  'start-segment',
  'prepare-recovery',
  'accept-recovery',
  'finalize-segment',
  'select-input-streams',
  'get-journal-state',
  'new-epoch',
  'write-txns',
  'http.read',
]
export const JOURNAL_TIMEOUTS = JOURNAL_CALLS.map(call => [
  `dfs.qjournal.${call}.timeout.ms`,
  String(JOURNAL_TIMEOUT_MS),
])

export function clusterConf(nodes, id, entries = []) {
  return Configuration.fromEntries([
    ['dfs.nameservices', NAMESERVICE],
    [`dfs.ha.namenodes.${NAMESERVICE}`, nodes.join(',')],
    ...nodes.map(node => [
      `dfs.namenode.rpc-address.${NAMESERVICE}.${node}`,
      `${node}:${RPC_PORT}`,
    ]),
    ['dfs.ha.automatic-failover.enabled', 'true'],
    ['dfs.ha.fencing.methods', 'shell(fence)'],
    ['dfs.ha.fencing.ssh.connect-timeout', String(SSH_CONNECT_MS)],
    ['baton.fencing.ssh.command-timeout.ms', '10000'],
    ['baton.fencing.shell.timeout.ms', String(FENCE_LIMIT_MS)],
    SHARED_EDITS,
    ...JOURNAL_TIMEOUTS,
    ['dfs.ha.nn.not-become-active-in-safemode', 'true'],
    ['ha.zookeeper.quorum', 'zk:2181'],
    ['ha.zookeeper.session-timeout.ms', String(SESSION_TIMEOUT_MS)],
    ['ha.health-monitor.rpc-timeout.ms', String(HEALTH_TIMEOUT_MS)],
    ['ha.failover-controller.graceful-fence.rpc-timeout.ms', '1000'],
    ['ha.failover-controller.new-active.rpc-timeout.ms', String(ACTIVATION_TIMEOUT_MS)],
    ['ipc.client.connect.timeout', '2000'],
    ['baton.zkfc.graceful-fence.connect-timeout.ms', '1000'],
    ['baton.zkfc.lease.ms', String(LEASE_MS)],
    ['baton.zkfc.activation-backoff.base.ms', '500'],
    ['baton.zkfc.activation-backoff.max.ms', '3000'],
    ['dfs.ha.zkfc.nn.http.timeout.ms', '0'],
    // A roll needs the NameNode's web port, which most runs do not open.
    ['baton.zkfc.roll-edits', 'false'],
    ['dfs.ha.namenode.id', id],
    ...entries,
  ])
}

/** Opens the web ports, and gives a JVM that collects garbage 5 s beyond the health timeout. */
export const jvmEntries = nodes => [
  ...nodes.map(node => [`dfs.namenode.http-address.${NAMESERVICE}.${node}`, `${node}:9870`]),
  ['dfs.ha.zkfc.nn.http.timeout.ms', String(DUMP_TIMEOUT_MS)],
]

/** Each key that switches an action of the controller, with the value that most runs do not have. */
export const SWITCHES = {
  'baton.zkfc.hung-namenode.limit.ms': '0',
  'baton.zkfc.busy-namenode.limit.ms': '0',
  'baton.zkfc.handover.after.ms': '0',
  'baton.zkfc.roll-edits': 'true',
  'baton.zkfc.thread-dump.bytes.max': '0',
  'baton.zkfc.process-evidence.limit.ms': '0',
  'baton.zkfc.fence-dead-process': 'true',
  'baton.zkfc.fencing-rehearsal.interval.ms': '0',
  'baton.fencing.rehearsals.enabled': 'false',
}

export const ZOO_CFG = [
  'dataDir=/data',
  'clientPort=2181',
  'clientPortAddress=0.0.0.0',
  'tickTime=500',
  'preAllocSize=64',
  '',
].join('\n')
