import {
  getNameNodeIds,
  isKerberosOn,
  openWebAccess,
  serviceRpcAddress,
  webUrl,
  type WebEndpoint,
} from '@baton/hadoop'
import { hdfsCmd } from '@baton/hadoop/cluster-commands'
import type { DrillTools } from './drill-tools.ts'
import { standInNamespace } from './stand-in-namespace.ts'
import { Refusal } from './core/refusal.ts'
import { WebHdfs } from './web-hdfs.ts'
import type { Namespace } from './node/writer.ts'

export interface OpenedNamespace {
  readonly namespace: Namespace
  /** The directory to write to, with a trailing `/`. */
  readonly directory: string
  readonly webOf: (id: string) => WebEndpoint
  /** Removes the directories that the drill has written. */
  readonly clean: (active: string) => Promise<void>
}

/**
 * Opens the file system that the drill writes to. It uses WebHDFS if possible, or else the RPC
 * protocol of Baton's reference NameNode (the stand-in that the demo runs). Rejects with
 * `Refusal` if the active NameNode supports neither.
 */
export async function openNamespace(
  { user, warn, runtime, conf, nameservice, completeCommands, credential }: DrillTools,
  active: string,
): Promise<OpenedNamespace> {
  const ids = getNameNodeIds(conf, nameservice)
  const access = await openWebAccess({ conf, runtime, credential })
  const webOf = (id: string) => ({ access, url: webUrl(conf, nameservice, id) })
  const hdfs = new WebHdfs({
    access,
    nameNodes: new Map(ids.map(id => [id, webOf(id).url])),
    user: isKerberosOn(conf) ? undefined : user,
  })
  const problem = await hdfs.probe(active)
  if (problem === undefined) {
    const parent = `/tmp/baton-drill-${runtime.clock.wallTime()}`
    const clean = async (id: string): Promise<void> => {
      if (await hdfs.remove(id, parent)) return
      warn(
        completeCommands(
          `${parent} could not be removed. Remove it with: ${hdfsCmd('dfs', `-rm -r ${parent}`)}`,
        ),
      )
    }
    return { namespace: hdfs, directory: `${parent}/`, webOf, clean }
  }
  hdfs.close()
  const rpcs = new Map(ids.map(id => [id, serviceRpcAddress(conf, nameservice, id)]))
  const standIn = standInNamespace(runtime, rpcs)
  try {
    await standIn.list(active, '/')
  } catch {
    standIn.close()
    throw new Refusal(
      `the drill cannot write to ${active} with WebHDFS (dfs.webhdfs.enabled): ${problem}`,
    )
  }
  return { namespace: standIn, directory: '/', webOf, clean: async () => {} }
}
