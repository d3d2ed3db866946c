import { expect, test } from 'vitest'
import { World } from '../../../test/support/world.ts'
import type { NodeId } from '../../../test/support/world.ts'

/*
 * What happens to fencing or an activation when the controller that runs it is stopped, and when
 * the controller of the fenced NameNode restarts meanwhile.
 */
const FENCE_MS = 20_000

interface Fences {
  /** The hosts on which a fencing command was started. */
  readonly begun: string[]
  readonly killed: string[]
}

/**
 * Starts a cluster of three NameNodes in which nn1 hangs and its controller is dead. Fencing nn1
 * takes `fenceMs`.
 */
async function fencing(fenceMs = FENCE_MS): Promise<{ world: World; fences: Fences; by: NodeId }> {
  const world = new World({ nodes: ['nn1', 'nn2', 'nn3'] })
  const fences: Fences = { begun: [], killed: [] }
  for (const id of world.nodes) {
    world.sim.host(id).onExec(async (_command, { env }, host, context) => {
      fences.begun.push(host.name)
      await world.sim.sleep(fenceMs)
      if (context.killed) {
        fences.killed.push(host.name)
        return { exitCode: 137, stdout: '', stderr: '', timedOut: false }
      }
      world.nameNodes.get(env['target_namenodeid'] as NodeId)?.process.kill()
      return { exitCode: 0, stdout: '', stderr: '', timedOut: false }
    })
  }
  await world.startAll('nn1')
  world.events.length = 0
  world.nameNodes.get('nn1')?.process.pause()
  world.controllers.get('nn1')?.process.kill()
  await world.sim.runUntil(() => fences.begun.length > 0)
  return { world, fences, by: fences.begun[0] as NodeId }
}

const activated = (world: World): readonly string[] =>
  world.events.filter(event => event.kind === 'activationStarted').map(event => event.namenodeId)

test('a controller that restarts while its NameNode is being fenced does not take back the active role', async () => {
  const { world, by } = await fencing()
  world.startController('nn1')
  await world.sim.runUntil(() => world.isActive(by))
  await world.sim.runFor(5000)
  expect(activated(world)).toEqual([by])
  expect(world.status('nn1')?.role).not.toBe('active')
})

test('a controller that is stopped while it is fencing a NameNode exits at once, and another controller fences that NameNode', async () => {
  const { world, fences, by } = await fencing()
  const before = world.sim.now
  void world.zkfc(by).stop('keep')
  await world.sim.runUntil(() => world.controllers.get(by)?.process.alive === false)
  expect(world.sim.now - before).toBeLessThan(4000)
  const other = by === 'nn2' ? 'nn3' : 'nn2'
  await world.sim.runUntil(() => world.isActive(other))
  expect(fences.begun).toEqual([by, other])
  expect(activated(world)).toEqual([other])
})

test('the next controller fences a NameNode whose controller was stopped after activating it', async () => {
  const { world, by } = await fencing(1000)
  const other = by === 'nn2' ? 'nn3' : 'nn2'
  await world.sim.runUntil(() => {
    const told = activated(world).includes(by)
    if (told) world.nameNodes.get(by)?.process.pause()
    return told
  })
  void world.zkfc(by).stop('keep')
  await world.sim.runUntil(() => world.isActive(other))
  const fenced = world.events.filter(event => event.kind === 'fencingEnded' && event.ok)
  expect(fenced.map(event => event.namenodeId)).toEqual([by, other])
  expect(world.nameNodes.get(by)?.process.alive).toBe(false)
})
