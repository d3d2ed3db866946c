import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'
import { playOnce } from '../../lab/routines/batch.ts'

const PLANNED_SHUTDOWN = `
  setup fencing=sshfence
  routine shutdown
  open
  put
  stop dn3
  append
  hdfs dfsadmin -fs hdfs://nn1 -safemode enter
  hdfs dfsadmin -fs hdfs://nn1 -saveNamespace
  stop zkfc1
  stop zkfc2
  stop nn1 nn2 dn1 dn2
  start nn1 nn2 zkfc1 zkfc2 dn1 dn2 dn3
  check`

test('HDFS returns by itself after a planned shutdown in safe mode, with a stale replica', async () => {
  const { path, remove } = temporaryDirectory('results')
  onTestFinished(remove)
  const options = { baton: ROOT, results: join(path, 'results.jsonl') }

  const run = await playOnce({ name: 'shutdown', schedule: PLANNED_SHUTDOWN }, 'baton', options)

  // Hadoop's controllers also fence the NameNode that was active, if the other one starts sooner.
  expect(run.observations.filter(({ kind }) => kind !== 'fenced')).toEqual([])
})
