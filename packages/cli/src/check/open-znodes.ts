/** Reads the ACLs of a nameservice's znodes for `baton check`. */
import { ZooKeeper, ZooKeeperError } from '@baton/client'
import type { OpenZnode } from '@baton/diagnosis/check'
import { Perms, type ACL } from '@baton/jute'
import type { Runtime } from '@baton/runtime'
import { zooKeeperAccess, type ZkfcConfig } from '@baton/zkfc'

const LIMIT = { timeoutMs: 2_000 }

/** Returns those that everybody may change, of the nameservice's znode, its ancestors and its children. */
export async function findOpenZnodes(runtime: Runtime, config: ZkfcConfig): Promise<OpenZnode[]> {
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

/** The status reports a missing, protected or unreachable znode. */
function unlessOfServer(error: unknown): undefined {
  if (!(error instanceof ZooKeeperError)) throw error
}
