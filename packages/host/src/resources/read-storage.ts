/** Finds out which storage directories of this host have data. */
import { listStorages, nameNodesOf } from '@baton/diagnosis/check'
import type { Content, ForeignEntry, StorageFacts } from '@baton/diagnosis/check'
import { ConfigurationError, getNameServiceIds } from '@baton/hadoop'
import type { Configuration, Identity } from '@baton/hadoop'
import { DiskError, NetworkError, type Disk } from '@baton/runtime'
import { listRunning } from '../daemons/daemons.ts'
import type { HostIo } from '../access/host-io.ts'
import { list } from '../access/readable-files.ts'
import { findOwnNameNodes } from '../daemons/local-daemons.ts'
import { findForeignEntry, findUnitUserIds } from './foreign-entry.ts'

export async function readStorage(io: HostIo, conf: Configuration): Promise<StorageFacts> {
  const { disk } = await io.runtime()
  const contents = new Map<string, Content>()
  const tmpDefaults = (await list('/tmp'))
    .filter(name => /^hadoop-[\w.@-]+$/.test(name))
    .map(name => `/tmp/${name}`)
  try {
    const storages = listStorages(conf, await findNameNodes(io, conf), tmpDefaults)
    for (const path of storages.flatMap(({ used, unused }) => [...used, ...unused])) {
      contents.set(path, await readContent(disk, path))
    }
    const foreign = new Map<string, ForeignEntry>()
    const host = await io.host()
    const running = await listRunning(host)
    for (const { daemon, used } of storages) {
      const kind = daemon === 'NameNode' ? 'namenode' : 'datanode'
      const runningIds = running.flatMap(one => (one.kind === kind ? one.process.uid : []))
      const ids = runningIds.length > 0 ? runningIds : await findUnitUserIds(host, kind)
      for (const path of used) {
        const entry = await findForeignEntry(path, process.getuid?.(), ids)
        if (entry !== undefined) foreign.set(path, entry)
      }
    }
    return { conf, storages, contents, foreign }
  } catch (error) {
    // Other rules report an address that is invalid or does not resolve.
    if (!(error instanceof ConfigurationError || error instanceof NetworkError)) throw error
    return { conf, storages: [], contents }
  }
}

/** A single NameNode has no id. Files without any NameNode's address belong to a JournalNode. */
async function findNameNodes(io: HostIo, conf: Configuration): Promise<readonly Identity[]> {
  if (nameNodesOf(conf).length > 0) return findOwnNameNodes(io, await io.runtime(), conf)
  const [nameserviceId = ''] = getNameServiceIds(conf)
  const isHdfs = conf.getTrimmed('fs.defaultFS')?.startsWith('hdfs:') === true
  return isHdfs ? [{ nameserviceId, namenodeId: '' }] : []
}

async function readContent(disk: Disk, directory: string): Promise<Content> {
  try {
    return (await disk.stat(`${directory}/current/VERSION`)) === undefined ? 'nothing' : 'data'
  } catch (error) {
    if (!(error instanceof DiskError)) throw error
    return error.code === 'ENOTDIR' ? 'nothing' : 'unknown'
  }
}
