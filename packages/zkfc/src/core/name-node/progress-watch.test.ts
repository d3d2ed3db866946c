import { beforeEach, describe, expect, test } from 'vitest'
import { SETTINGS } from '../../../test/support/golden.ts'
import type { NameNodeSample } from './hang-verdict.ts'
import { HealthMonitor } from './health-monitor.ts'
import type { Effect, HealthInput, ProcessIdentity, ProgressInput } from '../inputs-and-effects.ts'
import { StepContext } from '../step-context.ts'
import { limitsOfHang } from '../zkfc-keys.ts'

const IDENTITY: ProcessIdentity = {
  ...{ pid: 42, startTicks: '7', bootId: 'b', pidNamespace: 'p', networkNamespace: 'n' },
  ports: [8020],
}
const SETTLED_MS = 5000
const STOPPED = { isStopped: true }
const silent = { health: false, namespace: false }

/** A health monitor with a fake active NameNode that the test controls. */
class Beside {
  now = 0
  answers = { health: true, namespace: true }
  /** Returns a sample of the process. Undefined if the process cannot be inspected. */
  sample: ((nowMs: number) => Partial<NameNodeSample>) | undefined = () => ({})
  readonly facts = { canFailOver: true, isPaused: false }
  hasSuccessor = true
  isTooBusy = false
  isWebSilent = false
  readonly texts: string[] = []
  readonly process = {
    identity: IDENTITY,
    onSilent() {},
    onConnectionEnded() {},
    onConnectionNew() {},
  }
  readonly verdicts: string[] = []
  readonly reported: string[] = []
  readonly asked = { dumps: 0, txids: 0 }
  endedAt = 0
  readonly #context = new StepContext()
  readonly #late: (() => void)[] = []
  readonly monitor: HealthMonitor

  constructor(changed: Partial<typeof SETTINGS> = {}) {
    const settings = {
      ...SETTINGS,
      killsHung: true,
      threadDumpTimeoutMs: 20_000,
      busyLimitMs: 300_000,
      ...changed,
    }
    this.monitor = new HealthMonitor(settings, this.#context, this.process)
    this.#step(() => this.monitor.begin())
    this.run(SETTLED_MS)
    this.verdicts.length = 0
  }

  #step(run): void {
    const effects = this.#context.begin(this.now)
    const news = run()
    if (news?.kind === 'changed') {
      const second = Math.round((this.now - SETTLED_MS) / 1000)
      this.verdicts.push(`${news.health}: ${news.cause.how} @${second}`)
    }
    for (const effect of effects) this.#carryOut(effect)
  }

  #input(input: HealthInput | ProgressInput): void {
    this.#step(() => this.monitor.step(input, this.facts))
  }

  #answer(question: 'health' | 'namespace', input: HealthInput | ProgressInput): void {
    const answer = (): void => this.#input(input)
    if (this.answers[question]) answer()
    else this.#late.push(answer)
  }

  #carryOut(effect: Effect): void {
    if (effect.kind === 'killProcess') {
      this.endedAt = this.now
      this.answers = silent
    }
    if (effect.kind === 'event' && effect.event.kind === 'silenceJudged') {
      this.reported.push(`${effect.event.of} ${effect.event.verdict}`)
    }
    if (effect.kind === 'event' && effect.event.kind === 'silenceEnded') {
      this.reported.push(`answers after ${Math.round(effect.event.silentMs / 1000)} s`)
    }
    if (effect.kind === 'event') this.texts.push(effect.event.text ?? effect.event.cause)
    if (!('id' in effect)) return
    const { kind, id } = effect
    const status = { state: 'active', readyToBecomeActive: true } as const
    if (kind === 'getStatus' && this.isTooBusy) {
      return this.#input({ kind: 'healthCallFailed', id, how: 'busy', text: '' })
    }
    if (kind === 'connectHealth') this.#answer('health', { kind: 'healthConnected', id })
    if (kind === 'getStatus') this.#answer('health', { kind: 'statusReplied', id, status })
    if (kind === 'checkHealth') this.#answer('health', { kind: 'healthReplied', id })
    if (kind === 'askNamespace') this.#answer('namespace', { kind: 'namespaceAnswered', id })
    const seen = this.sample?.(this.now)
    if (kind === 'checkWebPort') {
      const isSilent = this.isWebSilent || seen?.isWebSilent === true || seen?.isStopped === true
      this.#input({ kind: 'webPortChecked', id, isSilent })
    }
    if (kind !== 'sampleProcess') return
    const sample = { isStopped: false, cpuMs: 0, readBytes: 0, diskWaits: [], disks: [], ...seen }
    this.asked.dumps += Number(effect.withThreads)
    this.asked.txids += Number(effect.withTxid)
    const all = {
      ...sample,
      hasSuccessor: effect.isThorough ? this.hasSuccessor : undefined,
      deadlock: effect.withThreads ? (sample.deadlock ?? []) : undefined,
      handlerWaits: effect.withHandlers ? (sample.handlerWaits ?? ['8/2']) : undefined,
      txid: effect.withTxid ? sample.txid : undefined,
      isWebSilent: effect.withTxid ? sample.isWebSilent === true : undefined,
    }
    this.#input({ kind: 'processSampled', id, ...(seen && { sample: all }) })
  }

  run(durationMs: number): void {
    const endMs = this.now + durationMs
    for (; this.monitor.deadline(this.facts) <= endMs;) {
      this.now = Math.max(this.now, this.monitor.deadline(this.facts))
      this.#step(() => this.monitor.onTick(this.facts))
    }
    this.now = endMs
  }

  /** Lets the fake NameNode answer the requests that have been waiting. */
  goOn(): void {
    this.answers = { health: true, namespace: true }
    for (const answer of this.#late.splice(0)) answer()
  }

  setFrozen(isFrozen: boolean): void {
    this.#step(() => this.monitor.setFrozen(isFrozen))
  }
}

let beside: Beside
beforeEach(() => {
  beside = new Beside()
})

describe('killing a hung active NameNode', () => {
  const frozenDisk = {
    diskWaits: ['5/1'],
    disks: [{ name: '8:0', finishedCount: 7, waitingCount: 0 }],
  }

  test('a health call that waits for a dead disk is judged at the limit, although the sample that went with it shows no wait', () => {
    const askedMs = SETTLED_MS + SETTINGS.checkIntervalMs
    const disks = [{ name: '8:0', finishedCount: 7, waitingCount: 1 }]
    beside.answers = silent
    beside.sample = nowMs => ({ disks, diskWaits: nowMs > askedMs ? ['5/1'] : [] })
    beside.run(20_000)
    expect(beside.endedAt).toBe(askedMs + SETTINGS.hungLimitMs)
  })

  test.each([
    ['is stopped', { isStopped: true }],
    ['waits for a frozen file system', frozenDisk],
  ])('an active NameNode that %s is killed at the health timeout, and no sooner', (_, sample) => {
    beside.answers = silent
    beside.sample = () => sample
    beside.run(45_900)
    expect(beside.verdicts).toEqual([])
    beside.run(200)
    expect(beside.verdicts).toEqual(['notResponding: hung @46'])
    expect(beside.asked.dumps).toBe(0)
  })

  test('a debugger gets the whole health timeout, also if requests were stuck before it', () => {
    beside.answers = { health: true, namespace: false }
    beside.run(100_000)
    beside.answers = silent
    beside.sample = () => ({ isStopped: true })
    beside.run(44_000)
    expect(beside.verdicts).toEqual([])
    beside.run(2000)
    expect(beside.verdicts).toEqual(['notResponding: hung @145'])
  })

  test('a deadlock is proven after the health timeout if other threads keep a processor busy', () => {
    beside.answers = silent
    beside.sample = nowMs => ({ deadlock: ['a', 'b'], cpuMs: nowMs })
    beside.run(50_000)
    expect(beside.verdicts).toEqual(['notResponding: hung @49'])
  })

  test('two thread dumps suffice, however long a deadlocked NameNode waits for a successor', () => {
    beside.answers = { health: true, namespace: false }
    beside.sample = () => ({ deadlock: ['a', 'b'] })
    beside.hasSuccessor = false
    beside.run(400_000)
    beside.hasSuccessor = true
    beside.run(5000)
    expect([beside.asked.dumps, ...beside.verdicts]).toEqual([2, 'notResponding: hung @403'])
  })

  test('with an explicit limit of 12 s, a stopped active NameNode is killed after 13 s', () => {
    beside = new Beside({ heldLimitMs: 12_000 })
    beside.answers = silent
    beside.sample = () => ({ isStopped: true })
    beside.run(12_900)
    expect(beside.verdicts).toEqual([])
    beside.run(200)
    expect(beside.verdicts).toEqual(['notResponding: hung @13'])
    expect(beside.endedAt).toBe(SETTLED_MS + 13_000)
    expect(beside.reported).toEqual(['health stopped'])
  })

  test('an active NameNode whose threads are deadlocked is killed, even if it answers health checks', () => {
    beside.answers = { health: true, namespace: false }
    beside.sample = () => ({ deadlock: ['a', 'b'] })
    beside.run(13_100)
    expect(beside.verdicts).toEqual(['notResponding: hung @13'])
    expect(beside.reported).toEqual(['namespace deadlock'])
  })

  test('an active NameNode whose disk is dead is killed, even if it answers every request', () => {
    const disks = [{ name: '8:0', finishedCount: 7, waitingCount: 1 }]
    beside.sample = () => ({ diskWaits: ['5/1'], disks })
    beside.run(14_100)
    expect(beside.verdicts).toEqual(['notResponding: hung @13'])
    expect(beside.reported).toEqual(['disk disk'])
  })

  test('a hung active NameNode is killed sooner if a shorter health timeout is configured', () => {
    beside = new Beside({ healthTimeoutMs: 3000, hungLimitMs: 2400, heldLimitMs: 3000 })
    beside.answers = silent
    beside.sample = () => ({ isStopped: true })
    beside.run(4500)
    expect(beside.verdicts).toEqual(['notResponding: hung @4'])
  })
})

describe('what the samples cost the NameNode', () => {
  test('a NameNode that answers is asked for no txid and no thread dump', () => {
    beside.run(600_000)
    expect(beside.asked).toEqual({ dumps: 0, txids: 0 })
  })

  test.each([
    ['writes edits', silent, nowMs => ({ txid: nowMs })],
    ['works through a queue of reads', silent, nowMs => ({ handlerWaits: [`8/${nowMs}`] })],
    ['collects garbage', silent, nowMs => ({ cpuMs: nowMs })],
    ['is stuck only in its health check', { health: false, namespace: true }, () => ({})],
  ])('a NameNode that %s is not halted for a thread dump', (_, answers, sample) => {
    Object.assign(beside, { answers, sample })
    beside.run(44_000)
    expect(beside.asked.dumps).toBe(0)
  })

  test('thread dumps end if they show no deadlock, so that they do not make a silent NameNode look busy', () => {
    beside.answers = silent
    beside.sample = () => ({ cpuMs: beside.asked.dumps * 350 })
    beside.run(48_500)
    expect(beside.asked.dumps).toBe(1)
    expect(beside.verdicts).toEqual(['notResponding: silence @46'])
  })
})

describe('an active NameNode that must not be killed', () => {
  test('an active NameNode whose process is busy stays active, even if it answers no request', () => {
    beside.answers = silent
    beside.sample = nowMs => ({ cpuMs: nowMs })
    beside.run(80_000)
    beside.goOn()
    beside.run(10_000)
    expect(beside.verdicts).toEqual([])
    expect(beside.reported).toEqual(['health busy', 'answers after 79 s'])
  })

  test('a NameNode that answers health checks stays active even if a request that needs its namespace lock is slow', () => {
    beside.answers = { health: true, namespace: false }
    beside.run(100_000)
    expect(beside.verdicts).toEqual([])
    expect(beside.reported).toEqual(['namespace idle'])
  })

  test('a NameNode whose disk is slow stays active', () => {
    const disk = (nowMs: number) => ({ name: '8:0', finishedCount: nowMs, waitingCount: 1 })
    beside.sample = nowMs => ({
      diskWaits: [`5/${Math.floor(nowMs / 20_000)}`],
      disks: [disk(nowMs)],
    })
    beside.run(100_000)
    expect(beside.verdicts).toEqual([])
    expect(beside.reported.slice(0, 2)).toEqual(['disk idle', 'answers after 14 s'])
  })

  test('an active NameNode whose process was stopped is not killed until another NameNode is ready', () => {
    beside = new Beside({ heldLimitMs: 12_000 })
    beside.answers = silent
    beside.sample = () => ({ isStopped: true })
    beside.hasSuccessor = false
    beside.run(20_000)
    expect(beside.verdicts).toEqual([])
    beside.hasSuccessor = true
    beside.run(5000)
    expect(beside.verdicts).toEqual(['notResponding: hung @23'])
  })

  test('a NameNode with one request stuck on a disk is not killed until other requests are stuck too', () => {
    const disks = [{ name: '8:0', finishedCount: 7, waitingCount: 0 }]
    beside.sample = () => ({ diskWaits: ['5/1'], requestDiskWaits: ['5/1'], disks })
    beside.run(100_000)
    expect(beside.endedAt).toBe(0)
    beside.answers = silent
    beside.run(15_000)
    expect(beside.reported.at(-1)).toBe('health disk')
  })

  test('a hung NameNode is not killed if the standby was ready a moment ago, but is not ready now', () => {
    beside.answers = silent
    beside.sample = () => ({ isStopped: true })
    beside.run(45_000)
    beside.hasSuccessor = false
    beside.run(20_000)
    expect(beside.endedAt).toBe(0)
  })

  test('a NameNode that its controller stopped with SIGSTOP does not count as dead until a full health timeout after SIGCONT', () => {
    beside.setFrozen(true)
    beside.answers = silent
    beside.sample = () => ({ isStopped: true })
    beside.run(200_000)
    beside.setFrozen(false)
    beside.run(11_000)
    beside.goOn()
    beside.run(60_000)
    expect([...beside.verdicts, ...beside.reported]).toEqual([])
  })
})

describe('the health timeout', () => {
  const rows: readonly (readonly [string, (of: Beside) => void, number])[] = [
    ['shows no activity', () => {}, 46],
    ['cannot be inspected', of => (of.sample = undefined), 46],
    ['is not active, or automatic failover is paused', of => (of.facts.canFailOver = false), 46],
    [
      'worked until a moment ago',
      of => (of.sample = nowMs => ({ cpuMs: Math.min(nowMs, 35_000) })),
      79,
    ],
    ['stays busy, but writes no edit', of => (of.sample = nowMs => ({ cpuMs: nowMs })), 90],
    ['writes edits beyond the busy limit', of => (of.sample = nowMs => ({ txid: nowMs })), 300],
  ]
  test.each(rows)(
    'a NameNode that does not answer counts as dead after the timeout if it %s',
    (_name, arrange, atSecond) => {
      beside.answers = silent
      arrange(beside)
      beside.run(400_000)
      expect(beside.verdicts).toEqual([`notResponding: silence @${atSecond}`])
      expect(beside.endedAt).toBe(0)
    },
  )
})

describe("no switch shortens the time that Hadoop's controller gives", () => {
  test.each([
    ['its process is idle', {}, () => {}],
    ['its process cannot be inspected', {}, of => (of.sample = undefined)],
    ['failovers are paused', {}, of => (of.facts.canFailOver = false)],
    ['the busy limit is 0', { busyLimitMs: 0 }, of => (of.sample = now => ({ cpuMs: now }))],
    ['no thread dump is kept', { threadDumps: false }, () => {}],
    ['it is stopped, and kills are off', { killsHung: false }, of => (of.sample = () => STOPPED)],
  ])('a NameNode with a silent web port gets 20 s more if %s', (_, settings, arrange) => {
    beside = Object.assign(new Beside(settings), { answers: silent, isWebSilent: true })
    arrange(beside)
    beside.run(65_900)
    expect(beside.verdicts).toEqual([])
    beside.run(100)
    expect([beside.endedAt, ...beside.verdicts]).toEqual([0, 'notResponding: silence @66'])
  })

  test('an answer in those 20 s ends a standstill, even if the process cannot be inspected', () => {
    Object.assign(beside, { answers: silent, isWebSilent: true, sample: undefined })
    beside.run(58_000)
    expect(beside.monitor.leftMsAt(beside.now)).toBe(8000)
    beside.goOn()
    expect([beside.monitor.watch.takeEndedStandstillMs(), ...beside.verdicts]).toEqual([57_000])
  })

  test('with kills off, a busy NameNode still gets 90 s, and its JVM is never attached to', () => {
    beside = Object.assign(new Beside({ killsHung: false }), { answers: silent })
    beside.sample = now => ({ cpuMs: now, deadlock: ['a', 'b'] })
    beside.run(100_000)
    expect([beside.asked.dumps, ...beside.verdicts]).toEqual([0, 'notResponding: silence @90'])
  })

  test.each([
    [0, { killsHung: false, hungLimitMs: 12_000, heldLimitMs: 45_000 }],
    [20_000, { killsHung: true, hungLimitMs: 20_000, heldLimitMs: 20_000 }],
    [60_000, { killsHung: true, hungLimitMs: 36_000, heldLimitMs: 45_000 }],
  ])('a limit for hangs of %i ms means %j', (hungLimitMs, limits) => {
    const keys = { hungLimitMs, healthTimeoutMs: 45_000, isHungLimitSet: true }
    expect(limitsOfHang(keys)).toEqual(limits)
  })
})

describe('periods of silence', () => {
  /** Lets garbage collections of these lengths pause the NameNode, with `betweenS` after each. */
  function collect(pausesS: readonly number[], betweenS: number, isAnswered = true): void {
    for (const pauseS of pausesS) {
      beside.answers = silent
      beside.sample = nowMs => ({ cpuMs: nowMs })
      beside.run(pauseS * 1000)
      beside.sample = nowMs => ({ cpuMs: nowMs, txid: nowMs })
      if (isAnswered) beside.goOn()
      beside.run(betweenS * 1000)
    }
  }

  test.each([
    { pausesS: [60, 60], betweenS: 2, atS: 108 },
    { pausesS: [85, 85], betweenS: 2, atS: 133 },
    { pausesS: [60, 60], betweenS: 300, atS: 406 },
    { pausesS: [20, 80], betweenS: 2, atS: 93 },
  ])('pauses of $pausesS s, $betweenS s apart, add up', ({ pausesS, betweenS, atS }) => {
    collect(pausesS, betweenS)
    expect(beside.verdicts[0]).toBe(`notResponding: silence @${atS}`)
  })

  test('pauses add up even if the NameNode writes edits between them, but answers no health call', () => {
    collect([60, 60], 3, false)
    expect(beside.verdicts).toEqual(['notResponding: silence @108'])
  })

  test.each([
    { pausesS: [20, 40], betweenS: 2 },
    { pausesS: [40, 40, 40, 40, 40, 40], betweenS: 2 },
    { pausesS: [80, 80], betweenS: 601 },
  ])('pauses of $pausesS s, $betweenS s apart, cause no failover', ({ pausesS, betweenS }) => {
    collect(pausesS, betweenS)
    expect(beside.verdicts).toEqual([])
  })

  test('a NameNode that writes edits stays active, whatever its earlier silences', () => {
    collect([80], 2)
    beside.answers = silent
    beside.run(200_000)
    expect(beside.verdicts).toEqual([])
  })

  test('the monitor reports the true length of a silence, and the time until it gives up', () => {
    collect([20], 2)
    expect(beside.monitor.leftMsAt(beside.now)).toBeNull()
    collect([40], 0, false)
    expect(beside.monitor.watch.silenceAt(beside.now)?.silentMs).toBe(39_000)
    const leftMs = beside.monitor.leftMsAt(beside.now) ?? 0
    collect([leftMs / 1000 - 0.1], 0, false)
    expect(beside.verdicts).toEqual([])
    beside.run(100)
    expect(beside.verdicts).toHaveLength(1)
  })
})

describe('a NameNode that rejects health calls as too busy', () => {
  test.each([
    ['is idle', 45, () => ({})],
    ['works', 90, now => ({ cpuMs: now })],
    ['writes edits', 300, now => ({ txid: now })],
  ])('and %s gets %i s, like a silent one', (_, seconds, sample) => {
    Object.assign(beside, { sample, isTooBusy: true })
    beside.run(2000)
    // An answer on a new connection makes the controller search for the process again.
    beside.process.identity = null
    beside.run(seconds * 1000)
    expect(beside.verdicts).toEqual([`notResponding: silence @${seconds}`])
    expect(beside.texts.filter(text => text?.includes('too busy'))).toEqual([
      'the NameNode rejects calls as too busy. The controller waits as for any busy NameNode',
      `no answer for ${seconds}000 ms (the NameNode rejects calls as too busy)`,
    ])
  })

  test('gets its whole time again after one answer', () => {
    for (const isTooBusy of [true, false, true, false]) {
      beside.isTooBusy = isTooBusy
      beside.run(isTooBusy ? 44_000 : 250)
    }
    expect(beside.verdicts).toEqual([])
  })

  test('gets its whole time again after a long transition', () => {
    beside.isTooBusy = true
    beside.monitor.watch.beginTransition('active', 100_000)
    beside.run(60_000)
    beside.monitor.onTransitionEnded(true)
    beside.run(50_000)
    expect(beside.verdicts).toEqual(['notResponding: silence @105'])
  })
})

describe('a JVM that stands still', () => {
  const collects = now => ({ cpuMs: now, isWebSilent: true })
  const holdsLock = now => ({ cpuMs: now })

  /** Returns the standstill that the watch reports afterwards. */
  function stall(sample, durationMs) {
    Object.assign(beside, { sample, answers: silent })
    beside.run(durationMs)
    expect(beside.monitor.watch.takeEndedStandstillMs()).toBe(0)
    beside.goOn()
    return beside.monitor.watch.takeEndedStandstillMs()
  }

  test.each([
    ['a collection', 79_000, collects],
    ['a lock', 0, holdsLock],
  ])('survives %s of 80 s, of which %i ms are reported once', (_, stillMs, sample) => {
    expect([stall(sample, 80_000), stall(holdsLock, 1500)]).toEqual([stillMs, 0])
    expect(beside.verdicts).toEqual([])
  })

  test.each([
    ['a collection', 66, collects],
    ['a lock', 46, holdsLock],
    ['an idle silence', 66, () => ({ isWebSilent: true })],
  ])('after an earlier stall, %s gets %i s, as with Hadoop', (_, seconds, sample) => {
    stall(collects, 60_000)
    stall(sample, 70_000)
    expect(beside.verdicts[0]).toBe(`notResponding: silence @${60 + seconds}`)
  })
})

test('a stall of the controller between two checks does not shorten the wait for a silent JVM', () => {
  const verdictsAfter = stallMs => {
    const beside = new Beside({ healthTimeoutMs: 45_000, checkIntervalMs: 1_000 })
    Object.assign(beside, { answers: silent, sample: undefined, isWebSilent: true })
    beside.now += stallMs
    beside.run(100_000)
    return beside.verdicts
  }
  expect(verdictsAfter(0)).toEqual(['notResponding: silence @66'])
  expect(verdictsAfter(8_000)).toEqual(['notResponding: silence @73'])
})
