/** Finds out which daemons of the site files belong to this host, and how they log in. */
import {
  canonicalHostName,
  localIdentity,
  localNameNodes,
  nameNodeIdentity,
  ownPrincipal,
  promoteKeys,
  type Configuration,
  type Identity,
} from '@baton/hadoop'
import { hasNameNodeKeys, ownNameServiceIds } from '@baton/hadoop'
import type { Runtime } from '@baton/runtime'
import type { KeytabCredential } from '@baton/security'
import type { HostIo } from '../access/host-io.ts'

export interface DaemonKeytab extends KeytabCredential {
  readonly daemon: 'namenode' | 'journalnode'
  /** All site files, because each can include the file that names the keytab, or direct its use. */
  readonly namedIn: readonly string[]
}

/** Several NameNodes of one host are no mistake, because each controller then gets its id with -D. */
export async function findOwnNameNodes(
  io: HostIo,
  { network }: Runtime,
  conf: Configuration,
): Promise<readonly Identity[]> {
  const resolve = (host: string): Promise<readonly string[]> => network.resolve(host)
  if (conf.getTrimmed('dfs.ha.namenode.id'))
    return [await localIdentity(conf, io.localAddresses(), resolve)]
  // The files list a Router of this host like a NameNode, but not as a part of this cluster.
  return (await localNameNodes(conf, io.localAddresses(), resolve)).filter(
    ({ nameserviceId: id }) => ownNameServiceIds(conf).includes(id) || hasNameNodeKeys(conf, id),
  )
}

/**
 * Lists the logins of this host's NameNodes, and then the one that a JournalNode would have here.
 * Rejects with `ConfigurationError`.
 */
export async function listDaemonKeytabs(
  io: HostIo,
  runtime: Runtime,
  conf: Configuration,
): Promise<readonly DaemonKeytab[]> {
  const describe = async (daemon: DaemonKeytab['daemon'], view: Configuration, host: string) => {
    const keys = {
      keytab: `dfs.${daemon}.keytab.file`,
      principal: `dfs.${daemon}.kerberos.principal`,
    }
    const keytab = view.getTrimmed(keys.keytab)
    if (!keytab || !view.getTrimmed(keys.principal)) return []
    const principal = await ownPrincipal(view, { keys, host }, runtime.network)
    return [{ daemon, keytab, principal, namedIn: conf.files }]
  }
  const ofNameNodes = (await findOwnNameNodes(io, runtime, conf)).map(async one => {
    const view = promoteKeys(conf, one.nameserviceId, one.namenodeId)
    return describe('namenode', view, nameNodeIdentity(view).host)
  })
  const ofJournalNode = findJournalHost(io, runtime, conf).then(host =>
    describe('journalnode', conf, host),
  )
  return (await Promise.all([...ofNameNodes, ofJournalNode])).flat()
}

async function findJournalHost(io: HostIo, runtime: Runtime, conf: Configuration): Promise<string> {
  const host = conf.getTrimmed('dfs.journalnode.rpc-address')?.replace(/:\d+$/, '') ?? ''
  const isWildcard = ['', '0.0.0.0', '[::]'].includes(host)
  return isWildcard ? canonicalHostName(io.process.host, runtime.network) : host
}
