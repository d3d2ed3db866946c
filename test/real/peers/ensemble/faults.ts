/*
 * The faults that are injected into an ensemble while clients use it. Each lasts a few seconds and
 * is then undone, after which the ensemble must serve again.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '../../../support/child.ts'
import type { CuttableFabric } from '../../../support/cuttable-fabric.ts'
import type { Ensemble } from '../../../support/ensemble.ts'
import { FileLimit } from '../../../support/file-limit.ts'
import type { EnsembleServer } from '../../../support/ensemble-server.ts'
import type { Dice } from '../server/differential/random-script.ts'

export interface FaultScene {
  readonly ensemble: Ensemble
  readonly fabric: CuttableFabric
  readonly dice: Dice
}

export interface Fault {
  readonly name: string
  readonly holdMs: number
  /**
   * Injects the fault, and returns a function that undoes it. That function need not repair the
   * network, because the caller does that.
   */
  readonly begin: (scene: FaultScene) => Promise<() => Promise<void>>
}

const nothingMore = (): Promise<void> => Promise.resolve()

function sids({ ensemble }: FaultScene): number[] {
  return ensemble.servers.map(server => server.sid)
}

/** Partitions the network between the two groups of servers. */
function part(scene: FaultScene, one: readonly number[], other: readonly number[]): void {
  for (const a of one) {
    for (const b of other) {
      scene.fabric.cut(a, b)
      scene.fabric.cut(b, a)
    }
  }
}

async function restart(servers: readonly EnsembleServer[]): Promise<void> {
  for (const server of servers) {
    if (!server.isRunning) server.start()
  }
}

/** Returns the server ids in a random order, so that the sides of a partition vary. */
function shuffled(scene: FaultScene): number[] {
  const left = sids(scene)
  const out: number[] = []
  while (left.length > 0) out.push(...left.splice(scene.dice.below(left.length), 1))
  return out
}

export const FAULTS: readonly Fault[] = [
  {
    name: 'two halves, neither of which may know of the other',
    holdMs: 4_000,
    async begin(scene) {
      const all = shuffled(scene)
      part(scene, all.slice(0, all.length >> 1), all.slice(all.length >> 1))
      return nothingMore
    },
  },
  {
    name: 'the leader with one other on the smaller side',
    holdMs: 4_000,
    async begin(scene) {
      const { sid } = await scene.ensemble.leader()
      const others = shuffled(scene).filter(each => each !== sid)
      part(scene, [sid, ...others.slice(0, 1)], others.slice(1))
      return nothingMore
    },
  },
  {
    name: 'nothing that the leader sends arrives, all that it is sent does',
    holdMs: 4_000,
    async begin(scene) {
      const { sid } = await scene.ensemble.leader()
      for (const to of sids(scene)) if (to !== sid) scene.fabric.cut(sid, to)
      return nothingMore
    },
  },
  {
    name: 'nothing that the leader is sent arrives, all that it sends does',
    holdMs: 4_000,
    async begin(scene) {
      const { sid } = await scene.ensemble.leader()
      for (const from of sids(scene)) if (from !== sid) scene.fabric.cut(from, sid)
      return nothingMore
    },
  },
  {
    name: 'a ring: each server reaches its two neighbours only',
    holdMs: 4_000,
    async begin(scene) {
      const ring = shuffled(scene)
      ring.forEach((sid, at) => {
        const near = [ring.at(at - 1), ring[(at + 1) % ring.length]]
        part(
          scene,
          [sid],
          ring.filter(other => other !== sid && !near.includes(other)),
        )
      })
      return nothingMore
    },
  },
  {
    name: 'a tenth of all that servers send each other is lost',
    holdMs: 4_000,
    async begin({ fabric }) {
      fabric.lose(0.1)
      return nothingMore
    },
  },
  {
    name: 'kill -9 of the leader',
    holdMs: 1_000,
    async begin({ ensemble }) {
      const leader = await ensemble.leader()
      await leader.kill()
      return () => restart([leader])
    },
  },
  {
    name: 'kill -9 of all at once',
    holdMs: 500,
    async begin({ ensemble }) {
      await Promise.all(ensemble.servers.map(server => server.kill()))
      return () => restart(ensemble.servers)
    },
  },
  {
    name: 'kill -9 of two, one of them while it comes back',
    holdMs: 500,
    async begin(scene) {
      const two = shuffled(scene)
        .slice(0, 2)
        .map(sid => scene.ensemble.server(sid))
      await Promise.all(two.map(server => server.kill()))
      await restart(two.slice(0, 1))
      await sleep(scene.dice.below(1_500))
      await two[0]?.kill()
      return () => restart(two)
    },
  },
  {
    name: 'the leader stands still (SIGSTOP), and goes on',
    holdMs: 5_000,
    async begin({ ensemble }) {
      const leader = await ensemble.leader()
      leader.signal('SIGSTOP')
      return async () => leader.signal('SIGCONT')
    },
  },
  {
    name: 'a follower stands still, and goes on',
    holdMs: 4_000,
    async begin({ ensemble, dice }) {
      const leader = await ensemble.leader()
      const follower = dice.one(ensemble.others(leader.sid))
      follower.signal('SIGSTOP')
      return async () => follower.signal('SIGCONT')
    },
  },
  {
    name: 'a full disk',
    holdMs: 3_000,
    async begin({ ensemble, dice }) {
      const server = dice.one(ensemble.servers)
      await ensemble.serving([server])
      await new FileLimit(() => server.child.pid).fill(0)
      return async () => {
        // On a full disk, a Java server may keep running without reporting the error, because it
        // cannot write its log either. So the test kills it.
        if (server.kind === 'apache') await server.kill()
        await until(`server ${server.sid} ends on its full disk`, () => !server.isRunning)
        await restart([server])
      }
    },
  },
]
