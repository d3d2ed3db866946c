/* The measurements on the large cluster. Each begins with a whole cluster, and may end a NameNode. */
import { setTimeout as sleep } from 'node:timers/promises'
import { otherThan } from '../../real/lab/actions.ts'
import { succeeded } from '../../real/lab/cluster.ts'
import { FAILURES } from '../../real/lab/failures.ts'
import type { Undo } from '../../real/lab/hold.ts'
import { operate } from '../../real/lab/operator.ts'
import type { Part } from '../../real/lab/part.ts'
import { isStopped, Watch } from '../../real/lab/watch.ts'
import { until } from '../../support/child.ts'
import type { Child } from '../../support/child.ts'
import type { LargeRig } from './large-rig.ts'

export interface Scene {
  readonly rig: LargeRig
  /** The active NameNode and its controller. */
  readonly active: Part
  readonly controller: Child
  readonly restMs: number
}

/** The lease of 4 s and this time are well within the session timeout, so no failover follows. */
const FROZEN_MS = 2000
const POLL_EVERY_MS = 100

export const FIGURES: Record<string, (scene: Scene) => Promise<Record<string, number>>> = {
  async rest({ rig, controller, restMs }) {
    // The controller's start, and the NameNode's check of all blocks, end meanwhile.
    await sleep(restMs / 3)
    const beforeMs = controller.cpuMs()
    await sleep(restMs)
    const cpuPercent = (100 * (controller.cpuMs() - beforeMs)) / restMs
    const costs = { cpuPercent, megabytes: controller.residentBytes() / 1e6 }
    if (rig.cluster.controllers === 'java') return costs
    return { ...costs, blockMs: await longestBlockMs(controller, () => sleep(restMs / 2)) }
  },

  async freeze({ rig, active, controller }) {
    const blockMs = await longestBlockMs(controller, async () => {
      const repair = await FAILURES.cut(rig.cluster, `host${active.host}`, 'all')
      await until(`${active.name} is frozen`, () => isStopped(active.child.pid))
        .then(() => sleep(FROZEN_MS))
        .finally(repair)
      await rig.untilWritten()
    })
    return { blockMs, megabytes: controller.residentBytes() / 1e6 }
  },

  switchover: ({ rig, active }) =>
    timeFailover(rig, active, async () => {
      const lines = { baton: 'switchover', java: `hdfs-haadmin -failover ${active.name}` }
      const line = `${lines[rig.cluster.controllers]} ${otherThan(active.name)}`
      succeeded(await operate(rig.cluster, active.host, line))
    }),

  kill: ({ rig, active }) =>
    timeFailover(rig, active, () => FAILURES.kill(rig.cluster, active.name)),

  power: ({ rig, active }) =>
    timeFailover(rig, active, () => FAILURES['power-off'](rig.cluster, `host${active.host}`)),
}

/** Turns `block-probe.mjs` on while `meanwhile` runs. */
async function longestBlockMs(controller: Child, meanwhile: () => Promise<void>): Promise<number> {
  const { length } = controller.log
  controller.signal('SIGURG')
  await meanwhile()
  controller.signal('SIGURG')
  const read = () => /longestBlockMs=(\S+)\n/.exec(controller.log.slice(length))?.[1]
  return Number(await until('the probe reports', read, { watch: [controller] }))
}

async function timeFailover(rig: LargeRig, old: Part, cause: () => Promise<Undo | void> | Undo) {
  const successor = otherThan(old.name)
  const watch = new Watch(rig.cluster, Date.now(), POLL_EVERY_MS)
  let repair: Undo | void
  try {
    rig.writer.takeLongestGapMs()
    repair = await cause()
    const { from: activeAt } = await until(`${successor} is active`, () =>
      watch.periods.find(({ nameNode, state }) => nameNode === successor && state === 'active'),
    )
    await rig.untilWritten()
    const gapMs = rig.writer.takeLongestGapMs()
    const { at: calledAt } = watch.transitions().findLast(({ kind }) => kind === 'called')
    return { gapMs, activationMs: activeAt - calledAt }
  } finally {
    await watch.stop()
    if (repair) await repair()
  }
}
