import { expect, test } from 'vitest'
import { MemoryDisk } from '../../../test/storage/memory-disk.ts'
import { fill, log, open } from '../../../test/storage/store.ts'
import { TxnMaker } from '../../../test/tree/txn-maker.ts'

test('a server whose dataLogDir was lost refuses to start from its remaining snapshot', async () => {
  const disk = new MemoryDisk()
  const options = { dataLogDir: '/log' }
  const maker = new TxnMaker()
  fill(maker, 3)
  const { store } = await open(disk, options)
  await log(store, maker.made)
  await store.close()
  const logs = [...disk.files.keys()].filter(path => path.startsWith('/log/'))
  for (const path of logs) await disk.remove(path)
  await expect(open(disk, options)).rejects.toThrow(
    '/log/version-2: the txn logs of this directory are gone. Is the disk of /log mounted?',
  )
})
