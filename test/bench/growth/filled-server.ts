import { ZooKeeper } from '@baton/client/node'
import { startCoordination } from '../../support/zookeeper.ts'
import type { Workspace } from './feature.ts'

/** Starts a coordination server with these znodes. Each path must follow that of its parent. */
export async function startFilledServer(
  { directory, teardown }: Workspace,
  paths: readonly string[],
  data = Buffer.alloc(100),
) {
  const server = await startCoordination('baton', { directory, teardown })
  const { connectString, configurationFile: zooCfg } = server
  const zk = new ZooKeeper(connectString, { sessionTimeoutMs: 40_000 })
  teardown.add(() => zk.close())
  await zk.budget.each(paths, path => zk.create(path, data))
  return { zk, connectString, zooCfg }
}

/** Returns the paths of a subtree with `count` znodes, which are `top` and its children. */
export function flatTree(top: string, count: number): string[] {
  return Array.from({ length: count }, (_, at) => (at === 0 ? top : `${top}/${at}`))
}
