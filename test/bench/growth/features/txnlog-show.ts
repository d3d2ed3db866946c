import { silentLogger } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { FileTxnSnapLog } from '../../../../packages/server/src/storage/file-txn-snap-log.ts'
import { fill, log } from '../../../../packages/server/test/storage/store.ts'
import { TxnMaker } from '../../../../packages/server/test/tree/txn-maker.ts'
import { BATON } from '../../../support/paths.ts'
import { costOfCommand } from '../feature.ts'
import type { Feature } from '../feature.ts'

const TXNS_PER_LOG = 25_000

export const features: readonly Feature[] = [
  {
    name: '`txnlog show --from`, the last ten txns',
    usualSize: 2 * TXNS_PER_LOG,
    unit: 'txns',
    baseline: 'the last log alone',
    async prepare(size, { directory }) {
      await writeLogs(directory, size)
      const lastLog = `${directory}/version-2/log.${(size - TXNS_PER_LOG + 1).toString(16)}`
      const show = [...BATON, 'txnlog', 'show', '--from', `0x${(size - 9).toString(16)}`]
      return {
        baton: () => costOfCommand([...show, directory]),
        baseline: () => costOfCommand([...show, lastLog]),
      }
    },
  },
]

async function writeLogs(directory: string, txnCount: number): Promise<void> {
  const { store } = await FileTxnSnapLog.open(
    { ...createNodeRuntime(), logger: silentLogger },
    { dataDir: directory, dataLogDir: directory, preAllocBytes: 0 },
  )
  const maker = new TxnMaker()
  while (maker.zxid < txnCount) {
    fill(maker, TXNS_PER_LOG)
    await log(store, maker.made.splice(0))
    store.roll()
  }
  await store.close()
}
