/** The web port of the model NameNode, with the attributes of `/jmx` as Hadoop 3.4.3 has them. */
import { formatAddress } from '@baton/runtime'
import { answerWeb } from '../../../../packages/reference-namenode/src/name-node-web.ts'
import { NAMESERVICE } from '../controllers/cluster-conf.ts'

/** Hadoop caches the bean `FSNamesystem` for this time (`MetricsSourceAdapter`). */
const CACHE_MS = 10_000

const BEANS = {
  NameNodeStatus: ({ state, blocks }) => ({
    State: state,
    BytesWithFutureGenerationStamps: blocks.futureBytes,
  }),
  FSNamesystem: ({ blocks, lastTxid, directory }) => ({
    PendingDataNodeMessageCount: blocks.queued.size,
    LastWrittenTransactionId: lastTxid,
    TransactionsSinceLastCheckpoint: lastTxid - directory.image.txid,
  }),
  FSNamesystemState: ({ blocks, namespace }) => ({
    NumLiveDataNodes: blocks.reports.size,
    NumStaleDataNodes: 0,
    BlocksTotal: namespace.blocks.size,
    FilesTotal: namespace.blocks.size + 1,
    FsLockQueueLength: 0,
  }),
  NameNodeInfo: nameNode => {
    const { blocks, namespace, directory, writer, journalNodes } = nameNode
    const { safeModeTip } = blocks
    const manager = `QJM to [${journalNodes.map(formatAddress).join(', ')}]`
    return {
      Version: `${nameNode.version}, rmodel`,
      SoftwareVersion: nameNode.version,
      NNStartedTimeInMillis: nameNode.startedMs,
      ClusterId: directory.storageInfo.clusterID,
      BlockPoolId: directory.blockPoolId,
      Safemode: safeModeTip === undefined ? '' : `Safe mode is ON. ${safeModeTip}`,
      UpgradeFinalized: directory.previous === undefined,
      RollingUpgradeStatus: namespace.rollingUpgradeMs ? rollingUpgradeOf(nameNode) : null,
      JournalTransactionInfo: JSON.stringify({
        MostRecentCheckpointTxId: String(directory.image.txid),
        LastAppliedOrWrittenTxId: String(nameNode.lastTxid),
      }),
      NameJournalStatus: JSON.stringify([{ manager, stream: writer?.report ?? 'open for read' }]),
      LiveNodes: JSON.stringify(listDataNodes(nameNode)),
      // No routine lasts the ten minutes after which a NameNode declares a DataNode dead.
      DeadNodes: '{}',
    }
  },
}

function rollingUpgradeOf({ namespace, directory }) {
  return {
    blockPoolId: directory.blockPoolId,
    createdRollbackImages: directory.rollbackImage !== undefined,
    finalizeTime: 0,
    startTime: namespace.rollingUpgradeMs,
  }
}

function listDataNodes({ blocks, runtime }) {
  const listed = [...blocks.reports].map(([dataNode, { heardMs, replicas }]) => [
    dataNode.name,
    {
      lastContact: Math.floor((runtime.clock.now() - heardMs) / 1000),
      adminState: blocks.adminStateOf(dataNode),
      numBlocks: replicas.size,
    },
  ])
  return Object.fromEntries(listed)
}

/** Returns the function that answers the requests to one NameNode process. */
export function webOf(nameNode) {
  const { clock } = nameNode.runtime
  const keys = new Map([
    ['dfs.ha.automatic-failover.enabled', 'true'],
    ['dfs.namenode.shared.edits.dir', nameNode.sharedEdits],
    ['dfs.nameservice.id', NAMESERVICE],
    ['dfs.ha.namenode.id', nameNode.id],
  ])
  let cached = { untilMs: -Infinity }
  const read = name => {
    if (name !== 'FSNamesystem') return BEANS[name](nameNode)
    if (clock.now() >= cached.untilMs)
      cached = { bean: BEANS[name](nameNode), untilMs: clock.now() + CACHE_MS }
    return cached.bean
  }
  return async target => {
    const [, name, attribute] = /,name=(\w+)(?:::(\w+))?/.exec(target) ?? []
    const beans = name in BEANS ? { [name]: read(name) } : {}
    const answer = answerWeb(beans, keys, target)
    // `JMXJsonServlet` takes an attribute whose value is null for one that does not exist.
    return beans[name]?.[attribute] === null ? { ...answer, status: 404 } : answer
  }
}
