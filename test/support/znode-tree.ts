import { ZooKeeper } from '@baton/client'
import { createNodeRuntime } from '@baton/runtime/node'

/** The properties of a znode that tests can compare, because they do not change from run to run. */
export interface SeenZnode {
  readonly data: string
  readonly acl: readonly string[]
  readonly isEphemeral: boolean
  /** The version, cversion and aversion. */
  readonly versions: readonly [number, number, number]
}

/** A client for tests that inspect znodes and create their own. */
export class ZnodeTree {
  readonly client: ZooKeeper

  constructor(connectString: string) {
    const options = { connectString, sessionTimeoutMs: 20_000 }
    this.client = new ZooKeeper({ runtime: createNodeRuntime(), ...options })
  }

  /** Returns `root` and all its descendants, by path. */
  async below(root: string): Promise<Record<string, SeenZnode>> {
    const seen: Record<string, SeenZnode> = {}
    const waiting = [root]
    for (let path = waiting.shift(); path !== undefined; path = waiting.shift()) {
      const { data, stat } = await this.client.getData(path)
      const { acl } = await this.client.getACL(path)
      seen[path] = {
        data: Buffer.from(data ?? []).toString('hex'),
        acl: acl.map(({ perms, id }) => `${id.scheme}:${id.id}:${perms}`),
        isEphemeral: stat.ephemeralOwner !== 0n,
        versions: [stat.version, stat.cversion, stat.aversion],
      }
      const { children } = await this.client.getChildren(path)
      waiting.push(...[...children].sort().map(name => `${path}/${name}`))
    }
    return seen
  }

  async close(): Promise<void> {
    await this.client.close()
  }
}
