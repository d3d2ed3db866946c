/* What an unchanged application behind a Router waits when the active NameNode's host loses power. */
import { Teardown } from '../support/child.ts'
import { NAMESERVICE } from '../support/site.ts'
import { seconds } from '../real/lab/history.ts'
import { Lab } from '../real/lab/lab.ts'
import { markdownTable } from '../real/lab/results.ts'
import { FOR_ROUTERS, measureWaits, Routers } from '../real/lab/routers.ts'
import { parseSchedule } from '../real/lab/schedule.ts'
import { median } from './statistics.ts'

/** Hadoop's guide puts the Routers on the NameNodes' hosts. This is the standby's. */
const HOST = 2
const SETUP = 'servers=shared fencing=sshfence,true user=hdfs'
const SIDES = {
  java: { title: "Hadoop's parts", choices: `${SETUP} journal=hadoop zookeeper=apache` },
  baton: { title: "Baton, with the agent on the Router's host", choices: SETUP },
}

export const ROUTER_SIDES = Object.keys(SIDES)

export async function benchRouters({ runs, only }): Promise<string> {
  const lines = []
  for (const side of only.length > 0 ? only : ROUTER_SIDES) {
    const waitsMs = []
    while (waitsMs.length < runs) waitsMs.push(await measure(side))
    lines.push([SIDES[side].title, runs, seconds(median(waitsMs)), seconds(Math.max(...waitsMs))])
  }
  return markdownTable(['behind a Router', 'runs', 'median wait', 'longest wait'], lines)
}

async function measure(side: keyof typeof SIDES): Promise<number> {
  const teardown = new Teardown()
  try {
    const { choices } = SIDES[side]
    const lab = await Lab.start(teardown, choices, () => FOR_ROUTERS)
    if (side === 'java') await lab.cluster.reset(parseSchedule(`setup ${choices}`).setup, side)
    const nameNodes = ['nn1', 'nn2'].map(id => `${NAMESERVICE}.${id}`)
    const routers = new Routers(teardown, lab.cluster, [HOST, 3], nameNodes)
    await routers.start(HOST, { hasUnit: true })
    if (side === 'baton') await routers.startAgent(HOST)
    await routers.untilServes(HOST)
    const application = await routers.startApplication('bench', HOST)
    const [waitMs] = await measureWaits([application], () => lab.step('power-off host1'))
    const problems = [...(await application.verify()).lost, ...application.failures()]
    for (const problem of problems) process.stderr.write(`${side}: ${problem}\n`)
    return waitMs
  } finally {
    await teardown.run()
  }
}
