/* The measurements on the busy site. Each begins with a whole cluster, and returns values by their titles. */
import { setTimeout as sleep } from 'node:timers/promises'
import { FAILURES } from '../../real/lab/failures.ts'
import type { Undo } from '../../real/lab/hold.ts'
import { CLIENT_HOST } from '../../real/lab/hosts.ts'
import { operate } from '../../real/lab/operator.ts'
import { Application } from '../../support/application.ts'
import { until } from '../../support/child.ts'
import type { BusyRig } from './busy-rig.ts'

type Values = Record<string, number | undefined>

const WAIT = 'longest wait of the writer, ms'
const RATE = 'edits a second'
const LAG = 'missing edits'
const FORECAST = 'forecast, ms'
const IDLE_MS = 30_000
const RATE_STEP_MS = 10_000
const IDLE_PERCENT_MIN = 20

/** The lines of a NameNode's log between which each part of its activation lies. */
const PARTS = {
  'recovery of the journal, ms': ['Starting services required for active', 'Catching up to latest'],
  'loading of edits, ms': ['Catching up to latest', 'Will take over writing edit logs'],
}

export const FIGURES: Record<string, (rig: BusyRig) => Promise<Values>> = {
  /** Raises the rate by a quarter at a time, until the cluster falls behind or the machine is full. */
  async rate(rig) {
    let highest = 0
    await sleep(RATE_STEP_MS)
    for (let wanted = rig.setup.edits; ; wanted *= 1.25) {
      await rig.setRate(wanted)
      const meter = await rig.startMeter()
      await sleep(RATE_STEP_MS)
      const { rate, idlePercent } = await meter()
      if (rate < 0.9 * wanted || idlePercent < IDLE_PERCENT_MIN) break
      highest = rate
    }
    return { [`most ${RATE} that leave ${IDLE_PERCENT_MIN} % idle`]: highest }
  },

  async idle(rig) {
    await rig.setRate(0)
    const write = await rig.writer.readOnly()
    await sleep(IDLE_MS / 2)
    return measureCosts(rig, () => sleep(IDLE_MS)).finally(write)
  },

  async rolls(rig) {
    const meter = await rig.startMeter()
    const costs = await measureCosts(rig, async () => {
      await rig.untilLargestLag()
      rig.writer.takeLongestGapMs()
      await rig.untilSegmentIsLoaded()
    })
    const { rate, idlePercent } = await meter()
    return {
      [WAIT]: rig.writer.takeLongestGapMs(),
      [RATE]: rate,
      'idle time, %': idlePercent,
      ...costs,
    }
  },

  /** The JournalNode takes edits again after the next roll. */
  async 'journal-restart'(rig) {
    rig.writer.takeLongestGapMs()
    const release = await FAILURES.restart(rig.cluster, 'jn3')
    await rig.cluster.partsOf('jn3')[0].child.exited
    await release()
    await rig.repair()
    await rig.untilSegmentIsLoaded()
    return { [WAIT]: rig.writer.takeLongestGapMs() }
  },

  switchover: rig => timeChange(rig, () => switchOver(rig)),

  /** Hadoop's side runs Baton's command too. */
  'catch-up': rig => timeChange(rig, () => runSwitchover(rig, '--catch-up')),

  /** One JournalNode lacks the last edits, as in HDFS-16689. */
  'journal-lags': rig =>
    timeChange(rig, async repairs => {
      repairs.push(
        await FAILURES.block(rig.cluster, `host${rig.active.host}`, 'server3', 'journal'),
      )
      await rig.untilWritten()
      return switchOver(rig)
    }),

  kill: rig =>
    timeChange(rig, async repairs => {
      repairs.push(await FAILURES.kill(rig.cluster, rig.active.name))
      return {}
    }),

  power: rig =>
    timeChange(rig, async repairs => {
      const { text } = await operate(rig.cluster, rig.standby.host, 'status --json')
      const seconds = /takes over in about (\d+) s/.exec(text)?.[1]
      repairs.push(await FAILURES['power-off'](rig.cluster, `host${rig.active.host}`))
      return { [FORECAST]: seconds && 1000 * Number(seconds) }
    }),

  /** What Hadoop's client waits in a switchover without the load. Most of that is its random sleep. */
  async client(rig) {
    await rig.setRate(0)
    const options = {
      name: `default-${Date.now()}`,
      host: CLIENT_HOST,
      settings: {},
      works: { directories: 200 },
    }
    const application = await Application.start(rig.cluster, options)
    const since = Date.now()
    rig.writer.takeLongestGapMs()
    await switchOver(rig)
    await application.untilWorks()
    await application.child.kill()
    const [failure] = application.failures()
    if (failure !== undefined) throw new Error(`a call of the application failed: ${failure}`)
    return {
      [WAIT]: rig.writer.takeLongestGapMs(),
      'longest wait of a default client, ms': application.longestStep(since).durationMs,
    }
  },
}

async function switchOver(rig: BusyRig): Promise<Values> {
  if (rig.cluster.controllers === 'baton') return runSwitchover(rig, '--no-catch-up')
  await rig.command(`hdfs-haadmin -failover ${rig.active.name} ${rig.standby.name}`)
  return {}
}

async function runSwitchover(rig: BusyRig, flag: string): Promise<Values> {
  const output = await rig.command(`switchover ${rig.standby.name} ${flag} --json`)
  const { busyOutage, expectedOutage, catchUp } = JSON.parse(output)
  return {
    [FORECAST]: (busyOutage ?? expectedOutage)?.ms,
    'missing edits at the last check': busyOutage?.missingTxns,
    'wait of the command, ms': catchUp?.waitedMs,
    'its expected wait, ms': catchUp?.expectedWaitMs,
  }
}

/** Causes a change of roles at the largest lag. `cause` adds what has to be repaired afterwards. */
async function timeChange(rig: BusyRig, cause: (repairs: Undo[]) => Promise<Values>) {
  const { cluster, active, writer } = rig
  const before = { [RATE]: await rig.untilLargestLag(), [LAG]: await rig.lag() }
  const repairs: Undo[] = []
  try {
    writer.takeLongestGapMs()
    const values = await cause(repairs)
    const findSuccessor = async () => (await cluster.probe.active()).find(id => id !== active.name)
    const successor = await until('another NameNode is active', findSuccessor, { everyMs: 250 })
    await rig.untilWritten()
    const parts = timeParts(cluster.partsOf(successor)[0].child.log)
    return { [WAIT]: writer.takeLongestGapMs(), ...parts, ...before, ...values }
  } finally {
    for (const repair of repairs) await repair()
  }
}

function timeParts(log: string): Values {
  const lines = log.split('\n')
  const timeOf = (text: string): number => {
    const [day, time] = lines.findLast(line => line.includes(text)).split(' ')
    return Date.parse(`${day}T${time.replace(',', '.')}`)
  }
  return Object.fromEntries(
    Object.entries(PARTS).map(([title, [from, to]]) => [title, timeOf(to) - timeOf(from)]),
  )
}

async function measureCosts(rig: BusyRig, meanwhile: () => Promise<void>): Promise<Values> {
  const parts = Object.entries({ standby: rig.standby, JournalNode: rig.cluster.partsOf('jn1')[0] })
  const [startMs, beforeMs] = [performance.now(), parts.map(([, { child }]) => child.cpuMs())]
  await meanwhile()
  const elapsedMs = performance.now() - startMs
  return Object.fromEntries(
    parts.map(([name, { child }], at) => [
      `${name}, % of a core`,
      (100 * (child.cpuMs() - beforeMs[at])) / elapsedMs,
    ]),
  )
}
