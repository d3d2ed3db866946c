import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { HadoopCluster, NameNodeId } from '../../../support/hadoop-cluster.ts'

/** A NameNode fills a new segment with this byte, and only then writes the segment's header. */
export const PADDING = 0xff

/** Returns the paths of the in-progress segments in a NameNode's own directory. */
export function openLocalSegments(cluster: HadoopCluster, id: NameNodeId): readonly string[] {
  const current = join(cluster.directory, 'data', id, 'current')
  return readdirSync(current)
    .filter(name => /^edits_inprogress_\d+$/.test(name))
    .map(name => join(current, name))
}
