/** Tests the replication metrics that `mntr` reports in an ensemble. */
import { OpCode } from '@baton/jute'
import { expect, test } from 'vitest'
import { withEnsemble, type EnsembleWorld } from '../test/support/ensemble-world.ts'
import { createBody, readBody } from '../test/support/serving-world.ts'

async function metrics(world: EnsembleWorld, sid: number): Promise<Record<string, number>> {
  const lines = (await world.word(sid, 'mntr')).matchAll(/^zk_(\S+)\t(.+)$/gm)
  return Object.fromEntries([...lines].map(([, name, value]) => [name, Number(value)]))
}

const WRITES = 20

test('mntr counts the latencies of reads, updates, proposals, syncs and elections', () =>
  withEnsemble(async world => {
    const leader = await world.leader()
    const [follower = 0, other = 0] = world.sids.filter(sid => sid !== leader)
    const client = await world.session(follower)
    await client.call(OpCode.create, createBody('/app'))
    const before = await metrics(world, leader)
    for (let n = 0; n < WRITES; n++) {
      await client.call(OpCode.create, createBody(`/app/${n}`))
      await client.call(OpCode.getData, readBody('/app'))
    }
    const led = await metrics(world, leader)
    expect(led.proposal_count - before.proposal_count).toBe(WRITES)
    expect(led.commit_count - before.commit_count).toBe(WRITES)
    expect(led.cnt_quorum_ack_latency).toBe(led.commit_count)
    for (const sid of world.sids)
      expect(led[`cnt_${sid}_ack_latency`]).toBeGreaterThanOrEqual(WRITES)
    expect(led).toMatchObject({ looking_count: 1, cnt_election_time: 1, snap_count: 0 })
    expect(led.diff_count).toBe(2)
    expect(led[`cnt_${follower}_learner_handler_qp_size`]).toBeGreaterThanOrEqual(WRITES)
    expect(led.cnt_leader_unavailable_time).toBe(1)
    expect(led.cnt_fsynctime).toBeGreaterThanOrEqual(WRITES)
    expect(led.cnt_app_write_per_namespace).toBe(WRITES + 1)

    const followed = await metrics(world, follower)
    expect(followed).toMatchObject({ commit_count: 0, cnt_follower_sync_time: 1 })
    expect(followed.learner_proposal_received_count).toBe(led.proposal_count)
    expect(followed.learner_commit_received_count).toBe(led.commit_count)
    expect(followed.cnt_updatelatency).toBe(WRITES + 2)
    expect(followed.cnt_readlatency).toBe(WRITES)
    expect(followed.avg_updatelatency).toBeGreaterThan(followed.avg_readlatency)
    expect(followed.cnt_app_read_per_namespace).toBe(WRITES)

    world.kill(leader)
    await world.leader()
    expect(await metrics(world, other)).toMatchObject({ looking_count: 2, cnt_election_time: 2 })
  }))
