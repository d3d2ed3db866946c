/** Reads the ACLs of the election's znodes for `baton check`. */
import { Perms, ZooKeeper, ZooKeeperError, type ACL } from '@baton/client'
import { ConfigurationError, type Configuration, type InitiatorCredential } from '@baton/hadoop'
import { ignoring, type Runtime } from '@baton/runtime'
import { withTicketLogin, zooKeeperAccess, type ZkfcConfig } from '@baton/zkfc'
import type { OpenZnode } from '../../core/check/facts.ts'
import { nameNodesOf } from '../../core/check/name-nodes.ts'
import { readElectionConfig } from './election-config.ts'

const LIMIT = { timeoutMs: 2_000 }
/** The status reports a missing, protected or unreachable znode. */
const unlessOfServer = ignoring(ZooKeeperError)

export async function askForOpenZnodes(
  runtime: Runtime,
  conf: Configuration,
  credential: InitiatorCredential,
): Promise<readonly OpenZnode[]> {
  const views = new Map(nameNodesOf(conf).map(node => [node.nameserviceId, node.conf]))
  const found = [...views].map(async ([nameservice, own]) => {
    // This host may lack the files of another nameservice, which the status reports.
    const config = await readElectionConfig(own, nameservice, runtime).catch(
      ignoring(ConfigurationError),
    )
    return config ? findOpenZnodes(runtime, withTicketLogin(config, credential)) : []
  })
  return (await Promise.all(found)).flat()
}

/** Returns those that everybody may change, of the nameservice's znode, its ancestors and its children. */
async function findOpenZnodes(runtime: Runtime, config: ZkfcConfig): Promise<OpenZnode[]> {
  const { parentPath } = config
  const isAsConfigured = isOpen(config.acl)
  const zookeeper = new ZooKeeper({ runtime, ...zooKeeperAccess(config) })
  try {
    const names = parentPath.split('/').slice(1)
    const above = names.map((_, at) => `/${names.slice(0, at + 1).join('/')}`)
    // If the configured ACL is open, the children add nothing to the finding.
    const listed = isAsConfigured ? undefined : zookeeper.getChildren(parentPath, LIMIT)
    const below = listed?.then(({ children }) => children.map(name => `${parentPath}/${name}`))
    const read = async (path: string): Promise<OpenZnode[]> => {
      const found = await zookeeper.getACL(path, LIMIT).catch(unlessOfServer)
      return found !== undefined && isOpen(found.acl) ? [{ path, isAsConfigured }] : []
    }
    const ofChildren = below
      ?.catch(unlessOfServer)
      .then(paths => Promise.all(paths?.map(read) ?? []))
    return (await Promise.all([Promise.all(above.map(read)), ofChildren ?? []])).flat(2)
  } finally {
    await zookeeper.close()
  }
}

function isOpen(acl: readonly ACL[]): boolean {
  return acl.some(({ id, perms }) => id.scheme === 'world' && (perms & ~Perms.read) !== 0)
}
