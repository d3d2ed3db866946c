/** The mixed loads of three coordination servers with an observer. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { EnsembleServer } from '../../support/ensemble-server.ts'
import { meanwhile, repeated } from '../../support/load/burst.ts'
import { closeFrame, setDataFrame, syncFrame } from '../../support/load/frames.ts'
import type { EnsembleRig } from '../ensemble-rig.ts'
import { bystander, connect, connectPinging, keepBusy, resume, sessionsOf } from './clients.ts'
import { SMALL, SMALL_READ, SMALL_WRITE } from './clients.ts'
import type { MixedLoad } from './mixed-load.ts'
import { serverStage } from './stages.ts'
import { fillBacklog, inLoops, timeBeside } from './timing.ts'

type EnsembleLoad = MixedLoad<EnsembleRig>

const SESSION_TIMEOUT_MS = 10_000
const stage = serverStage({ members: 'vvvo' })

async function rolesOf({ ensemble }: EnsembleRig) {
  const leader = await ensemble.leader()
  const [follower, victim] = ensemble.voters.filter(server => server !== leader)
  return { leader, follower, victim, observer: ensemble.servers.at(-1) }
}

const observer: EnsembleLoad = {
  name: 'observer',
  title: 'N writes on a follower, each ten followed by a `sync` and 100 reads on an observer',
  usualSize: 1000,
  stage,
  async run(rig, size, teardown) {
    const { follower, observer } = await rolesOf(rig)
    const writers = await connect(follower.client, 10, teardown)
    const readers = await connect(observer.client, 10, teardown)
    const ask = await bystander(observer.client, SMALL_WRITE, teardown)
    const writes = repeated(SMALL_WRITE, 10)
    const reads = [syncFrame(SMALL.path), ...repeated(SMALL_READ, 100)]
    return timeBeside(ask, () =>
      inLoops({ count: size / writes.length, width: writers.length }, async at => {
        await writers[at].ask(writes)
        await readers[at].ask(reads)
      }),
    )
  },
}

/** Lets a server run for a tenth of the next 100 ms. */
async function throttle(server: EnsembleServer): Promise<void> {
  server.signal('SIGSTOP')
  await sleep(90)
  server.signal('SIGCONT')
  await sleep(10)
}

const slowFollower: EnsembleLoad = {
  name: 'slow-follower',
  title: 'N writes of 1 KB while a follower runs a tenth of the time, until it has caught up',
  usualSize: 2000,
  stage,
  async run(rig, size, teardown) {
    const { leader, follower, victim } = await rolesOf(rig)
    const writers = await connect(leader.client, 10, teardown)
    const catchUp = await bystander(victim.client, syncFrame(SMALL.path), teardown)
    const ask = await bystander(follower.client, SMALL_WRITE, teardown)
    const writes = repeated(setDataFrame(SMALL.path, Buffer.alloc(1000, 'v')), 20)
    const shape = { count: size / writes.length, width: writers.length }
    const write = async (): Promise<void> => {
      await inLoops(shape, at => writers[at].ask(writes))
      await catchUp()
    }
    return meanwhile(timeBeside(ask, write), () => throttle(victim))
  },
}

const deadFollower: EnsembleLoad = {
  name: 'dead-follower',
  title: 'a follower with N sessions dies beside two busy servers, until all are back',
  usualSize: 300,
  stage,
  async run(rig, size, teardown) {
    const { leader, follower, victim } = await rolesOf(rig)
    const servers = [leader.client, follower.client]
    const shape = { count: size, sessionTimeoutMs: SESSION_TIMEOUT_MS }
    const sessions = await sessionsOf(await connectPinging(victim.client, shape, teardown))
    const ask = await bystander(follower.client, SMALL_READ, teardown)
    teardown.add(async () => {
      if (!victim.isRunning) victim.start()
      await rig.ensemble.serving()
    })
    await keepBusy(servers, teardown)
    await victim.kill()
    const opened = []
    const resuming = resume(sessions, {
      servers,
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      teardown,
      onOpened: client => opened.push(client.link),
    })
    const haveAsked = (): boolean => opened.length >= size && opened.every(link => link.hasAsked)
    await fillBacklog([leader, follower], haveAsked, teardown)
    const times = await timeBeside(ask, () => resuming)
    const back = await resuming
    // A session that has expired after its return cannot be closed.
    const closed = await Promise.allSettled(back.map(client => client.ask([closeFrame()])))
    const aliveCount = closed.filter(({ status }) => status === 'fulfilled').length
    return { ...times, expiredCount: size - aliveCount }
  },
}

export const ENSEMBLE_LOADS: readonly EnsembleLoad[] = [observer, slowFollower, deadFollower]
