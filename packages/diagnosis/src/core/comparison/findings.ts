import type { Found } from '../findings.ts'
import type { Difference } from './differences.ts'

const REMEDIES: Readonly<Record<Difference['kind'], (id: string) => string>> = {
  protection: id => `give ${id} the same setting, and restart it while it is a standby`,
  dataNodes: id =>
    `check that the hdfs-site.xml of those DataNodes names ${id}, and restart them one at a time if you change it. Otherwise check their network, and the file that dfs.hosts names on ${id}`,
  other: () =>
    'unless this is intended, make the files of both hosts alike. A NameNode reads them at its start, and its web page /conf shows its keys',
  unread: () => 'compare that by hand',
}

/** Says what to do about a difference between the standby `id` and the active NameNode. */
export function explainDifference(
  id: string,
  { kind, text }: Difference,
): Found & { readonly about: string } {
  return { about: id, why: text, remedy: REMEDIES[kind](id) }
}
