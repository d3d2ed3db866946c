import { describe, expect, test } from 'vitest'
import { JOURNAL_HOSTS } from '../../../test/simulated/worlds/controllers/journal-quorum.ts'
import { World } from '../test/world.ts'

const FINALIZED = /^edits_\d+-\d+$/

describe('the journal of a reference NameNode', () => {
  test('a journal that already has data is formatted only if the force option is set', async () => {
    const world = await World.create(1)
    expect(await world.format()).toBe(false)
    await world.start('nn1')
    await world.settle(world.transition('nn1', 'Active'))
    await world.settle(world.mkdir('nn1', '/a'))
    world.processes.get('nn1')?.kill()
    expect(await world.format(true)).toBe(true)
    await world.start('nn1')
    await world.settle(world.transition('nn1', 'Active'))
    expect((await world.settle(world.ls('nn1', '/'))).entries).toEqual([])
  })

  test('the NameNode does not start if the JournalNodes are not formatted', async () => {
    const world = await World.unformatted(2)
    await expect(world.start('nn1')).rejects.toThrow(/JournalNotFormattedException/)
  })

  test('an active NameNode finalizes its segment on a majority of JournalNodes when it becomes standby or shuts down', async () => {
    const world = await World.create(3)
    await world.start('nn1')
    await world.settle(world.transition('nn1', 'Active'))
    await world.settle(world.mkdir('nn1', '/a'))
    await world.settle(world.transition('nn1', 'Standby'))
    await world.settle(world.transition('nn1', 'Active'))
    void world.nodes.get('nn1')?.stop()
    await world.sim.runUntil(() => world.processes.get('nn1')?.alive === false)
    const whole = JOURNAL_HOSTS.filter(
      host => world.segments(host).filter(name => FINALIZED.test(name)).length === 2,
    )
    expect(whole.length).toBeGreaterThanOrEqual(2)
  })

  test('the NameNode rolls a segment that reaches the maximum number of txns, and keeps accepting edits', async () => {
    const world = await World.create(4)
    await world.start('nn1', { segmentTxnsMax: 10 })
    await world.settle(world.transition('nn1', 'Active'))
    const names = Array.from({ length: 60 }, (_, at) => `/d${at}`)
    const made = await world.settle(Promise.all(names.map(path => world.mkdir('nn1', path))))
    expect(new Set(made.map(({ txid }) => txid)).size).toBe(60)
    expect(world.segments('j1').length).toBeGreaterThan(1)
    await world.start('nn2')
    await world.settle(world.transition('nn1', 'Standby'))
    await world.settle(world.transition('nn2', 'Active'))
    expect((await world.settle(world.ls('nn2', '/'))).entries).toHaveLength(60)
  })

  test('concurrent edits are sent to the JournalNodes in batches', async () => {
    const world = await World.create(5)
    await world.start('nn1')
    await world.settle(world.transition('nn1', 'Active'))
    let syncs = 0
    world.sim.host('j1').disk.onOperation = ({ kind, path }) => {
      if (kind === 'sync' && path.includes('inprogress')) syncs += 1
      return undefined
    }
    const names = Array.from({ length: 200 }, (_, at) => `/d${at}`)
    await world.settle(Promise.all(names.map(path => world.mkdir('nn1', path))))
    expect(syncs).toBeLessThan(50)
  })

  test('an observer sees edits within a second of their acknowledgement', async () => {
    const world = await World.create(6)
    await world.start('nn1')
    await world.start('nn2')
    await world.settle(world.transition('nn2', 'Observer'))
    await world.settle(world.transition('nn1', 'Active'))
    for (let count = 0; count < 5; count += 1) {
      await world.settle(world.mkdir('nn1', `/d${count}`))
      await world.sim.runFor(600)
      expect((await world.settle(world.ls('nn2', '/'))).entries).toHaveLength(count + 1)
    }
  })

  test('the NameNode keeps writing while one JournalNode is down, and writes to that JournalNode again after it returns', async () => {
    const world = await World.create(7)
    await world.start('nn1')
    await world.settle(world.transition('nn1', 'Active'))
    world.journalNodes.get('j2')?.kill()
    await world.settle(world.mkdir('nn1', '/without-j2'))
    await world.startJournalNode('j2')
    await world.sim.runFor(5_000)
    world.journalNodes.get('j1')?.kill()
    await world.settle(world.mkdir('nn1', '/without-j1'))
    await world.start('nn2')
    await world.settle(world.transition('nn2', 'Active'))
    expect((await world.settle(world.ls('nn2', '/'))).entries).toHaveLength(2)
  })

  test('if a majority of JournalNodes is down, an idle NameNode stays active, and exits when its next write fails', async () => {
    const world = await World.create(8)
    await world.start('nn1')
    await world.settle(world.transition('nn1', 'Active'))
    for (const name of ['j1', 'j2']) world.journalNodes.get(name)?.kill()
    await world.sim.runFor(30_000)
    expect(await world.settle(world.status('nn1'))).toMatchObject({ state: 'active' })
    await expect(world.settle(world.mkdir('nn1', '/lost'))).rejects.toThrow()
    await world.sim.runUntil(() => world.processes.get('nn1')?.alive === false)
  })

  test('mkdir of an existing directory writes no new edit, and returns the txid of the previous edit', async () => {
    const world = await World.create(9)
    await world.start('nn1')
    await world.settle(world.transition('nn1', 'Active'))
    const [first, again] = await world.settle(
      Promise.all([world.mkdir('nn1', '/a/b'), world.mkdir('nn1', '/a/b')]),
    )
    expect([first, again]).toEqual([{ txid: 3 }, { txid: 3 }])
  })
})
