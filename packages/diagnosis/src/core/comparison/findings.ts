import { batonCmd, batonCmdOnOne, hdfsCmd } from '@baton/hadoop/cluster-commands'
import { about, type About } from '../subjects.ts'
import type { Found } from '../findings.ts'
import type { Difference } from './differences.ts'

const REMEDIES: Readonly<Record<Difference['kind'], (id: string, refresh: string) => string>> = {
  protection: id => `give ${id} the same setting, and restart it while it is a standby`,
  dataNodes: id =>
    `check that the hdfs-site.xml of those DataNodes names ${id}, and restart them one at a time if you change it. Otherwise check their network, and the file that dfs.hosts names on ${id}`,
  adminState: (_, refresh) =>
    `give both hosts the same files in dfs.hosts and dfs.hosts.exclude, and run ${refresh}. Remove no DataNode before both NameNodes call it decommissioned`,
  rack: id =>
    `give both hosts the same topology script or table (net.topology.*). A NameNode remembers racks until its restart, so restart ${id} while it is a standby.` +
    ` If the racks of ${id} are the right ones: ${batonCmdOnOne('switchover', `--to ${id} --allow-differences`)}, then restart the other NameNode`,
  edits: id =>
    `read the end of the log of ${id}. If it is saving a checkpoint, wait for that. If EditLogTailer reports errors, check that its host can download from the web ports of the JournalNodes, and run ${batonCmd('journal compare')}`,
  other: () =>
    'unless this is intended, make the files of both hosts alike. A NameNode reads them at its start, and its web page /conf shows its keys',
  unread: () => 'compare that by hand',
}

/**
 * Says what to do about a difference between the standby `id` and the active NameNode. `refresh` has
 * the commands with which both read their lists of hosts again.
 */
export function explainDifference(
  id: string,
  { kind, text, isPending }: Difference,
  refresh: string = hdfsCmd('dfsadmin', '-refreshNodes'),
): Pick<Found, 'why' | 'remedy'> & About {
  const remedy = isPending
    ? `if this lasts, ${REMEDIES.dataNodes(id, refresh)}`
    : REMEDIES[kind](id, refresh)
  return { ...about('namenode', id), why: text, remedy }
}
