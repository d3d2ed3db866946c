import { isDeepStrictEqual } from 'node:util'
import type { ControllerEvent } from '@baton/zkfc'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { IDS, NAMESERVICE, otherThan, Rig } from '../../e2e/rig.ts'
import type { NameNodeId } from '../../e2e/rig.ts'
import { until } from '../../../support/child.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { RedisServer } from '../../../support/redis.ts'

/*
 * Runs failovers while the controllers' Redis is up, stopped, killed and restarted. No failover may
 * be affected. Afterwards the stream must contain both controllers' events in order, and count the
 * missing ones.
 */

const PASSWORD = 'not-to-be-logged'
const KEY = `baton:events:${NAMESERVICE}`
/** A failover produces more events than this, so an outage leaves a gap. */
const QUEUE_LENGTH_MAX = 8

const place = temporaryDirectory('redis-failovers')
let redis: RedisServer
let rig: Rig

beforeAll(async () => {
  redis = await RedisServer.start(place.path, PASSWORD)
  rig = await Rig.start('redis-failovers', {
    core: {
      'baton.events.redis.url': redis.url,
      'baton.events.redis.queue-max': String(QUEUE_LENGTH_MAX),
      'baton.events.redis.command-timeout.ms': '300',
    },
  })
})

afterAll(async () => {
  await rig.stop()
  await redis.stop()
  place.remove()
})

/**
 * Kills the active NameNode, and waits until the other is active and the restarted one is standby.
 */
async function failOver(): Promise<void> {
  const old = await rig.untilSettled()
  const next = otherThan(old)
  const told = rig.events(next).length
  await rig.nameNode(old).kill()
  await rig.untilActive(next)
  const ended = await rig.untilHeard(next, 'failoverEnded', told)
  expect(ended).toMatchObject({ ok: true })
  rig.startNameNode(old)
  expect(await rig.untilSettled()).toBe(next)
}

interface Entry {
  readonly id: NameNodeId
  readonly source: string
  readonly sequence: number
  readonly event: ControllerEvent
}

async function readHistory(): Promise<readonly Entry[]> {
  const rows = await redis.stream(KEY)
  return rows.map(row => ({
    id: row.get('namenode') as NameNodeId,
    source: row.get('source') ?? '',
    sequence: Number(row.get('sequence')),
    event: JSON.parse(row.get('event') ?? '') as ControllerEvent,
  }))
}

/** Waits until the stream contains the last event of each controller, and returns all entries. */
async function untilWritten(): Promise<readonly Entry[]> {
  const options = { watch: IDS.map(id => rig.controller(id)) }
  const written = async (): Promise<readonly Entry[] | undefined> => {
    const history = await readHistory()
    const isLast = (id: NameNodeId): boolean =>
      history.some(entry => entry.id === id && entry.sequence === rig.events(id).length)
    return IDS.every(isLast) ? history : undefined
  }
  return until('both histories are in Redis', written, options)
}

/**
 * Checks a controller's entries, and returns how many are missing. `eventsDropped` must account for
 * each gap.
 */
function checkHistoryOf(id: NameNodeId, history: readonly Entry[]): number {
  const own = history.filter(entry => entry.id === id)
  expect(new Set(own.map(entry => entry.source)).size).toBe(1)
  const told = rig.events(id)
  let last = 0
  let saidCount = 0
  let missingCount = 0
  for (const { sequence, event } of own) {
    if (event.kind === 'eventsDropped') {
      saidCount += event.count
      continue
    }
    expect(isDeepStrictEqual(event, told[sequence - 1])).toBe(true)
    // After a lost reply, an entry is written twice.
    if (sequence <= last) continue
    missingCount += sequence - last - 1
    last = sequence
    // The count comes before the first entry after the gap. It may include an entry that was
    // written, but whose reply was lost.
    expect(saidCount).toBeGreaterThanOrEqual(missingCount)
  }
  return missingCount
}

test('failovers succeed while Redis is up, stopped or killed, and the event history stays consistent', async () => {
  await failOver()
  const whole = await untilWritten()
  expect(IDS.map(id => checkHistoryOf(id, whole))).toEqual([0, 0])

  redis.signal('SIGSTOP')
  await failOver()
  redis.signal('SIGCONT')
  await failOver()
  await redis.kill()
  await failOver()
  await Promise.all([redis.start(), failOver()])
  await failOver()

  const history = await untilWritten()
  expect(await redis.keys()).toEqual([KEY])
  const missing = IDS.map(id => checkHistoryOf(id, history))
  expect(Math.max(...missing)).toBeGreaterThan(0)
  for (const id of IDS) expect(rig.controller(id).log).not.toContain(PASSWORD)
})

test('a controller exits while Redis hangs, without waiting for the command timeout', async () => {
  const id = otherThan(await rig.untilSettled())
  await rig.controller(id).stop()
  const told = rig.events(id).length
  rig.startController(id, ['-D', 'baton.events.redis.command-timeout.ms=600000'])
  await rig.untilHeard(id, 'lockHeldByOther', told)
  const controller = rig.controller(id)
  redis.signal('SIGSTOP')
  controller.signal('SIGTERM')
  const ended = (): boolean => controller.exitCode !== undefined
  await until('the controller ends', ended)
  redis.signal('SIGCONT')
  expect(controller.exitCode).toBe(0)
  expect(controller.log).toContain('events were not written to Redis')
})
