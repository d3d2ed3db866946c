import { ZooKeeper } from '@baton/client'
import type { SessionCredentials, Stat } from '@baton/client'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect } from 'vitest'
import type { Teardown } from '../../../support/child.ts'
import { Ensemble } from '../../../support/ensemble.ts'
import type { EnsembleOptions } from '../../../support/ensemble.ts'
import type { EnsembleServer } from '../../../support/ensemble-server.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { servers } from './kinds.ts'

/** Starts an ensemble whose first leader is the voter with the id `leader`. */
export async function startLedBy(
  word: string,
  leader: number,
  teardown: Teardown,
  options: Pick<EnsembleOptions, 'extra' | 'fabric' | 'java'> = {},
): Promise<Ensemble> {
  const directory = temporaryDirectory(`ensemble-${word}`)
  teardown.add(directory.remove)
  const specs = servers(word)
  const ensemble = await Ensemble.create({
    directory: directory.path,
    servers: specs,
    teardown,
    ...options,
  })
  // When all servers are empty, the first majority to start elects its member with the largest id.
  // So start the wanted leader first, together with just enough servers that have smaller ids.
  const below = ensemble.voters.filter(server => server.sid < leader)
  const majority = (ensemble.voters.length >> 1) + 1
  const first = [ensemble.server(leader), ...below.slice(0, majority - 1)]
  if (first.length < majority) throw new RangeError(`server ${leader} of ${word} cannot lead`)
  for (const server of first) server.start()
  await ensemble.serving(first)
  for (const server of ensemble.servers) if (!first.includes(server)) server.start()
  await ensemble.serving()
  expect((await ensemble.leader()).sid, 'the server that leads').toBe(leader)
  return ensemble
}

export function clientOf(
  teardown: Teardown,
  target: Pick<Ensemble, 'connectString'>,
  session?: SessionCredentials,
): ZooKeeper {
  const zookeeper = new ZooKeeper({
    runtime: createNodeRuntime(),
    connectString: target.connectString,
    sessionTimeoutMs: 40_000,
    ...(session === undefined ? {} : { session }),
  })
  teardown.add(() => zookeeper.detach())
  return zookeeper
}

/** Sends a `sync` to the server, and then returns the subtree at `root` as that server sees it. */
export async function treeOf(
  teardown: Teardown,
  server: EnsembleServer,
  root: string,
): Promise<Readonly<Record<string, { readonly data: string; readonly stat: Stat }>>> {
  const zookeeper = clientOf(teardown, server)
  await zookeeper.sync(root)
  const out: Record<string, { data: string; stat: Stat }> = {}
  const walk = async (path: string): Promise<void> => {
    const { data, stat } = await zookeeper.getData(path)
    out[path] = { data: Buffer.from(data ?? []).toString(), stat }
    const { children } = await zookeeper.getChildren(path)
    for (const name of [...children].sort()) await walk(`${path}/${name}`)
  }
  await walk(root)
  await zookeeper.close()
  return out
}

/** Checks that every server has the same znodes with the same stats. */
export async function expectOneTree(
  teardown: Teardown,
  ensemble: Ensemble,
  root: string,
): Promise<void> {
  const [first, ...others] = ensemble.servers
  if (first === undefined) return
  const tree = await treeOf(teardown, first, root)
  for (const server of others) {
    const own = await treeOf(teardown, server, root)
    expect(own, `server ${server.sid} beside server ${first.sid}`).toEqual(tree)
  }
}
