import { hasKdc } from '../../../support/kdc.ts'
import { kerberosSite, startRealm } from '../../../support/kerberos-cluster.ts'
import { openLargeBatches, type LargeBatches } from '../../journal-load.ts'
import { JournalRig } from '../../journal-rig.ts'
import { costOfDaemon } from '../feature.ts'
import type { Cost, Feature, Workspace } from '../feature.ts'

/** Both kinds of JournalNode compile their code during this many calls. */
const WARM_UP_COUNT = 40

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
        const rig = await JournalRig.start(kind, site)
        workspace.teardown.add(() => rig.stop())
        const batches = await openLargeBatches(rig.address, rig.logIn)
        workspace.teardown.add(() => batches.close())
        const repeat = async (count: number): Promise<void> => {
          for (let done = 0; done < count; done += 1) await call(batches)
        }
        await repeat(WARM_UP_COUNT)
        return () => costOfDaemon(rig, () => repeat(size))
      }
      return { baseline: await start('java'), baton: await start('baton') }
    },
  }
}

async function siteWithPrivacy({ teardown }: Workspace) {
  if (!hasKdc()) throw new Error('privacy cannot be measured without a KDC')
  const { core, hdfs } = kerberosSite(await startRealm(teardown), 'privacy')
  return { core, hdfs: { ...hdfs, 'dfs.ha.tail-edits.in-progress': 'true' } }
}
