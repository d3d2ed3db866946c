import { hasKdc } from '../../../support/kdc.ts'
import { kerberosSite, startRealm } from '../../../support/kerberos-cluster.ts'
import { openLargeBatches, type LargeBatches } from '../../journal-load.ts'
import { JournalRig } from '../../journal-rig.ts'
import { costOfDaemon } from '../feature.ts'
import type { Cost, Feature, Workspace } from '../feature.ts'

/** A JVM needs about this many calls of each kind to compile its code, as in a running cluster. */
const WARM_UP = { smallWrites: 1_000, writes: 60, tails: 80 }
/** With a small heap, Hadoop's JournalNode would spend more time on garbage collections. */
const JAVA_HEAP = '1g'

export const features = [
  withPrivacy('writes', batches => batches.write()),
  withPrivacy('tailing', batches => batches.tail()),
]

function withPrivacy(name: string, call: (batches: LargeBatches) => Promise<void>): Feature {
  return {
    name: `JournalNode with privacy, ${name}`,
    usualSize: 20,
    unit: 'batches of 500 KB',
    baseline: 'Hadoop',
    async prepare(size, workspace) {
      const site = await siteWithPrivacy(workspace)
      const start = async (kind: JournalRig['kind']): Promise<() => Promise<Cost>> => {
        const rig = await JournalRig.create(kind, site)
        workspace.teardown.add(() => rig.stop())
        await rig.restart(JAVA_HEAP)
        const batches = await openLargeBatches(rig.address, rig.logIn)
        workspace.teardown.add(() => batches.close())
        await repeat(WARM_UP.smallWrites, () => batches.writeSmall())
        await repeat(WARM_UP.writes, () => batches.write())
        await repeat(WARM_UP.tails, () => batches.tail())
        return () => costOfDaemon(rig, () => repeat(size, () => call(batches)))
      }
      return { baseline: await start('java'), baton: await start('baton') }
    },
  }
}

async function repeat(count: number, call: () => Promise<void>): Promise<void> {
  for (let done = 0; done < count; done += 1) await call()
}

async function siteWithPrivacy({ teardown }: Workspace) {
  if (!hasKdc()) throw new Error('privacy cannot be measured without a KDC')
  const { core, hdfs } = kerberosSite(await startRealm(teardown), 'privacy')
  return { core, hdfs: { ...hdfs, 'dfs.ha.tail-edits.in-progress': 'true' } }
}
