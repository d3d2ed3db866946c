/* What an unchanged application behind a Router waits when the active NameNode's host loses power. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Teardown, until } from '../support/child.ts'
import type { ControllerKind } from '../support/hadoop-cluster.ts'
import { NAMESERVICE } from '../support/site.ts'
import { seconds } from '../real/lab/history.ts'
import { Lab } from '../real/lab/lab.ts'
import { markdownTable } from '../real/lab/results.ts'
import { FOR_ROUTERS, measureWaits, Routers } from '../real/lab/routers.ts'
import { median } from './statistics.ts'

/** Hadoop's guide puts the Routers on the NameNodes' hosts. This is the standby's. */
const HOST = 2
/** Without this key, Hadoop's controller exits on a host that is in two nameservices. */
const SITE = { ...FOR_ROUTERS, hdfs: { 'dfs.nameservice.id': NAMESERVICE } }
const SETUP = 'servers=shared fencing=sshfence,true user=hdfs'
const SIDES = {
  java: { title: "Hadoop's parts", choices: `${SETUP} journal=hadoop zookeeper=apache` },
  baton: { title: "Baton, with the agent on the Router's host", choices: SETUP },
}
/** The time between the failures in different clusters. */
const STAGGER_MS = 3_000

export const ROUTER_SIDES = Object.keys(SIDES)

/** Each run has a cluster of its own. All start before the first failure, and then mostly wait. */
export async function benchRouters({ runs, only }): Promise<string> {
  const sides = ROUTER_SIDES.filter(side => only.length === 0 || only.includes(side))
  const all = sides.flatMap(side =>
    Array.from({ length: runs }, () => ({ side, teardown: new Teardown() })),
  )
  try {
    const failures = await allEnded(all.map(({ side, teardown }) => prepare(teardown, side)))
    const waitsMs = await allEnded(failures.map((fail, at) => sleep(at * STAGGER_MS).then(fail)))
    const lines = sides.map(side => {
      const own = waitsMs.filter((_, at) => all[at].side === side)
      return [SIDES[side].title, runs, seconds(median(own)), seconds(Math.max(...own))]
    })
    return markdownTable(['behind a Router', 'runs', 'median wait', 'longest wait'], lines)
  } finally {
    await Promise.all(all.map(({ teardown }) => teardown.run()))
  }
}

/** Is like `Promise.all`, but rejects only when no task can start a process any more. */
async function allEnded<T>(tasks: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(tasks)
  return Promise.all(tasks)
}

/** Starts a cluster, and returns the function that causes the failure and measures the wait. */
async function prepare(teardown: Teardown, side: ControllerKind): Promise<() => Promise<number>> {
  const lab = await Lab.start(teardown, SIDES[side].choices, () => SITE, side)
  const nameNodes = ['nn1', 'nn2'].map(id => `${NAMESERVICE}.${id}`)
  const routers = new Routers(teardown, lab.cluster, [HOST], nameNodes)
  await routers.start(HOST, { hasUnit: true })
  if (side === 'baton') await routers.startAgent(HOST)
  await routers.untilServes(HOST)
  const application = await routers.startApplication('bench', HOST)
  const isWhole = async () => (await lab.cluster.problem()) === undefined
  await until('the cluster is whole', isWhole, { everyMs: 1000 })
  await application.untilRests()
  return async () => {
    // The Router has closed its idle connection to the NameNode, and opens a new one here.
    await application.resume()
    await lab.untilActive('nn1')
    const [waitMs] = await measureWaits([application], () => lab.step('power-off host1'))
    const problems = [...(await application.verify()).lost, ...application.failures()]
    for (const line of [seconds(waitMs), ...problems]) process.stderr.write(`${side}: ${line}\n`)
    return waitMs
  }
}
