import { otherThan } from '../../harness/hadoop-cluster.ts'
import type { ControllerKind, NameNodeId } from '../../harness/hadoop-cluster.ts'
import type { HdfsCluster, HdfsClusterOptions } from '../../harness/hdfs-cluster.ts'

/** One failure that the benchmark measures. */
export interface Row {
  readonly title: string
  /** Causes the failure. */
  readonly harm: (cluster: HdfsCluster, active: NameNodeId, kind: ControllerKind) => unknown
  readonly options?: HdfsClusterOptions
  /** Set if the host stops answering. A client with default settings then waits two minutes. */
  readonly isHostLost?: true
  /**
   * Set if no timeout delays the failover. Its time then depends on the processors, so no other
   * cluster gets its failure meanwhile.
   */
  readonly isQuick?: true
  /** Set if the active NameNode serves until it is asked to step down. */
  readonly isPlanned?: true
  readonly hasMillionFiles?: true
}

const powerOff: Row['harm'] = ({ hosts }, active) => hosts.powerOff(active)

/** Only the benchmark can still reach the host, like a client on the same side of the partition. */
const cutOff: Row['harm'] = ({ hosts, dataNodeHost, applicationHost, agentHost }, active) => {
  for (const other of [dataNodeHost, applicationHost, agentHost]) {
    hosts.fabric.cut(other, hosts.hostOf(active))
    hosts.fabric.cut(hosts.hostOf(active), other)
  }
  return hosts.cutOff(active)
}

function signal(name: NodeJS.Signals): Row['harm'] {
  return ({ hadoop }, active) => hadoop.nameNodes.get(active)?.signal(name)
}

export const ROWS = {
  off: { title: "The active NameNode's host loses power", harm: powerOff, isHostLost: true },
  cut: {
    title: 'That host is cut off from the network',
    harm: cutOff,
    isHostLost: true,
  },
  leader: {
    title: 'That host loses power, and it also led the coordination service',
    harm: powerOff,
    options: { isLeaderBesideActive: true },
    isHostLost: true,
  },
  short: {
    title: 'That host loses power, with the short timeouts for a reliable network',
    harm: powerOff,
    options: {
      core: { 'ha.zookeeper.session-timeout.ms': '4000' },
      hdfs: { 'baton.zkfc.lease.ms': '2000', 'dfs.qjournal.write-txns.timeout.ms': '6000' },
    },
    isHostLost: true,
  },
  hang: { title: 'The active NameNode hangs', harm: signal('SIGSTOP') },
  kill: { title: 'The active NameNode is killed', harm: signal('SIGKILL'), isQuick: true },
  million: {
    title: 'It is killed, and HDFS has a million files',
    harm: signal('SIGKILL'),
    isQuick: true,
    hasMillionFiles: true,
  },
  switchover: {
    title: 'An operator requests a switchover',
    async harm({ hadoop }, active, kind) {
      const { exitCode, text } = await (kind === 'baton'
        ? hadoop.baton('switchover', [])
        : hadoop.haadmin('java', ['-failover', active, otherThan(active)]))
      if (exitCode !== 0) throw new Error(`the switchover exited with ${exitCode}: ${text}`)
    },
    isQuick: true,
    isPlanned: true,
  },
} satisfies Record<string, Row>

export type RowName = keyof typeof ROWS
export const ROW_NAMES = Object.keys(ROWS) as readonly RowName[]
/** The rows that are measured unless `--only` selects others. */
export const MAIN_ROWS: readonly RowName[] = ['off', 'cut', 'hang', 'kill', 'switchover']
