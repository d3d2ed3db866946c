import { sleep } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { CommittedTxidFile } from './committed-txid-file.ts'
import { encodeCommitted } from './jn-files.ts'

test('the file is still written after a flush that had to wait for a write', async () => {
  const sim = new Simulation({ seed: 1 })
  const host = sim.host('jn')
  let isDone = false
  host.spawn('journalnode', async runtime => {
    const { clock } = runtime
    const asOwnChange = async change => sleep(clock, 50).then(change)
    const file = new CommittedTxidFile({ ...runtime, path: '/committed-txid', asOwnChange })
    file.save(1)
    await sleep(clock, 120)
    file.save(2)
    await file.flush()
    await sleep(clock, 1000)
    file.save(3)
    await sleep(clock, 1000)
    // If this fails, the next flush would loop forever, and the JournalNode would answer no call.
    expect([...host.disk.peek('/committed-txid')]).toEqual([...encodeCommitted(3)])
    await file.flush()
    isDone = true
  })
  await sim.runUntil(() => isDone)
})
