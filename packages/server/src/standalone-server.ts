/**
 * The driver for a standalone server. It opens the store and the client ports, and takes snapshots.
 * Writes take the same path as on a leader, and are committed as soon as the server's own log is
 * synced.
 *
 * If the log cannot be written, the server stops at once: it closes all connections without
 * answering unsynced writes, and `whenEnded` reports the error. If the disk is only full, the
 * server waits for space.
 */
import { TimeShare } from '@baton/runtime'
import { CommittedLog } from './core/zab/committed-log.ts'
import { ServedMembershipsFile } from './storage/quorum-state/served-memberships-file.ts'
import { ServerDriver } from './server-driver.ts'
import type { RunningServer } from './server.ts'
import type { OpenedOptions } from './serving/zookeeper-server.ts'
import { openServerStore, type ServerStore } from './storage/server-store.ts'

const LOG_FAILED =
  'the txn log cannot be written: this server stops; no unsynced write was acknowledged'

/** Recovers the data directory and opens the ports. After a failure, nothing is left open. */
export async function startStandalone(options: OpenedOptions): Promise<RunningServer> {
  const { clock, disk } = options.runtime
  const begunMs = clock.now()
  const opened = await openServerStore(options)
  try {
    await ServedMembershipsFile.forget(disk, options.config.dataDir)
    return await serve(options, opened, clock.now() - begunMs)
  } catch (error) {
    await opened.close()
    throw error
  }
}

async function serve(
  options: OpenedOptions,
  opened: ServerStore,
  openingMs: number,
): Promise<RunningServer> {
  const { clock, logger } = options.runtime
  const { dataDir, dataLogDir } = options.config
  const { recovered } = opened
  const endTurn = (): void => {
    serving.endTurn()
    keeper.onTurnEnd()
  }
  const commits = new TimeShare(clock, endTurn)
  const driver: ServerDriver = new ServerDriver(options, recovered, {
    // A standalone server has no learners to synchronize, so it needs no cache of recent txns.
    recent: new CommittedLog(1),
    diskWatch: opened.diskWatch,
    onTurnEnd: () => log.kick(),
    onSynced: zxid => {
      for (const entry of log.deliverUpTo(zxid)) commits.run(() => proposer.deliver(entry))
      endTurn()
    },
    logFailure: error => logger.error({ error: error.message, dataLogDir }, LOG_FAILED),
    shutDown: async error => {
      serving.stopServing()
      opened.fullDisk.giveUp()
      if (error === undefined) await log.settle()
      commits.catchUp()
      await serving.stop('the server stops')
      await keeper.stop()
      await opened.close()
    },
  })
  const { serving, log, keeper } = driver
  const proposer = serving.makeProposer(recovered.lastZxid, {
    name: 'standalone',
    claims: undefined,
    onPrepared: request => log.append(request),
    onZxidsUsedUp: () => {},
  })
  serving.metrics.onStarted(openingMs, recovered.replayedCount)
  await serving.listen()
  serving.serve(proposer)
  keeper.start()
  logger.info(driver.startFields(dataDir, recovered), 'serving clients')
  return driver
}
