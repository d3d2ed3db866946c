import type { JournalNodeKind } from '../support/journal-node-process.ts'
import { measureBacklog, measureRestore } from './journal-backlog.ts'
import { openWriters } from './journal-load.ts'
import { measureMkdirs } from './journal-mkdirs.ts'
import { recoveryMs } from './journal-recovery.ts'
import { JournalRig } from './journal-rig.ts'
import { measureTransfer } from './journal-transfer.ts'
import type { Measured } from './statistics.ts'
import { syncedWriteMs } from './synced-write.ts'

export type JournalFigure =
  | 'start'
  | 'raw'
  | 'eight'
  | 'memory'
  | 'mkdirs'
  | 'recovery'
  | 'getjournal'
  | 'backlog'
  | 'restore'

/** One row of the table of benchmark results. */
export type JournalRow = Omit<Measured, 'java' | 'baton'>

/**
 * The results by benchmark name. A benchmark has one value for each of its rows in the result
 * table.
 */
export type JournalValues = Readonly<Partial<Record<JournalFigure, readonly number[]>>>

export interface MeasureOptions {
  readonly only: ReadonlySet<JournalFigure>
  readonly segmentMb: number
  readonly segments: number
}

/** A group of benchmarks that are measured together. Each run of the group starts new processes. */
export interface JournalGroup {
  readonly figures: readonly JournalFigure[]
  readonly measure: (kind: JournalNodeKind, options: MeasureOptions) => Promise<JournalValues>
}

const WARM_MS = 5_000
const LOAD_MS = 5_000
const MB_BYTES = 1024 * 1024
const LONGEST_WAIT = {
  name: 'meanwhile: longest wait of a writer',
  unit: 'ms',
  goal: '100 ms',
} as const
const LONGEST_STRETCH = {
  name: 'longest processor time between two answers to it',
  unit: 'ms',
  goal: '100 ms',
} as const

export const ROWS: Readonly<Record<JournalFigure, readonly JournalRow[]>> = {
  start: [{ name: 'process start to serving', unit: 'ms', goal: '0.3' }],
  raw: [
    { name: 'journal() of 200 bytes, one in flight', unit: '/s', goal: '1.2' },
    { name: 'the same, median of a call', unit: 'ms', goal: '' },
    { name: 'processor seconds for 10,000 of them', unit: '', goal: '1.0' },
    {
      name: 'a write to the same disk and its sync alone, right after: half take',
      unit: 'ms',
      goal: '',
    },
  ],
  eight: [{ name: '8 journals, one in flight each', unit: '/s', goal: '1.5' }],
  memory: [{ name: 'memory after these loads', unit: 'MB', goal: '0.45' }],
  mkdirs: [
    { name: 'mkdirs, 64 threads, NameNode on three', unit: '/s', goal: '1.0' },
    { name: 'the same: processors in use by a JournalNode', unit: '', goal: '1.0' },
    { name: 'the same: memory of a JournalNode afterwards', unit: 'MB', goal: '0.45' },
  ],
  recovery: [
    {
      name: 'writer kill -9 to first edit of the next, one of three behind',
      unit: 'ms',
      goal: '1.0',
    },
    { name: 'the same, and one of the other two down', unit: 'ms', goal: '' },
  ],
  getjournal: [
    { name: '/getJournal of the segment: megabytes', unit: '/s', goal: '1.3' },
    { name: 'the same: memory it grew by', unit: 'MB', goal: 'flat' },
    { name: 'the same: processor time for a gigabyte', unit: 'ms', goal: '' },
  ],
  backlog: [
    { name: 'many segments: process start to the first answer', unit: 'ms', goal: '' },
    { name: 'recovery, until the first edit of the next writer', unit: 'ms', goal: '' },
    { name: '/jmx', unit: 'ms', goal: '' },
    { name: 'baton journal ls', unit: 'ms', goal: '' },
    LONGEST_WAIT,
    { name: 'fetching 20 missed segments', unit: 'ms', goal: '' },
    LONGEST_WAIT,
    { name: 'purge of all but 10,000', unit: 'ms', goal: '' },
    LONGEST_WAIT,
    LONGEST_STRETCH,
    { name: 'memory before the purge', unit: 'MB', goal: '' },
  ],
  restore: [
    { name: 'restore of many segments', unit: 'ms', goal: '' },
    { name: 'the same: processor time for a segment', unit: 'ms', goal: '' },
    { name: 'the same: memory afterwards', unit: 'MB', goal: '' },
    LONGEST_WAIT,
    LONGEST_STRETCH,
  ],
}

export const GROUPS: readonly JournalGroup[] = [
  { figures: ['start', 'raw', 'eight', 'memory'], measure: measureOne },
  {
    figures: ['mkdirs'],
    async measure(kind) {
      const { perSecond, cores, memoryMB } = await measureMkdirs(kind)
      return { mkdirs: [perSecond, cores, memoryMB] }
    },
  },
  {
    figures: ['recovery'],
    async measure(kind, { segmentMb }) {
      const segmentBytes = segmentMb * MB_BYTES
      const behindMs = await recoveryMs(kind, { segmentBytes, oneDown: false })
      const fetchingMs = await recoveryMs(kind, { segmentBytes, oneDown: true })
      return { recovery: [behindMs, fetchingMs] }
    },
  },
  {
    figures: ['getjournal'],
    async measure(kind, { segmentMb }) {
      const { mbPerSecond, grownMB, cpuMs } = await measureTransfer(kind, segmentMb * MB_BYTES)
      return { getjournal: [mbPerSecond, grownMB, cpuMs] }
    },
  },
  {
    figures: ['backlog'],
    measure: async (kind, { segments }) => ({ backlog: await measureBacklog(kind, segments) }),
  },
  {
    figures: ['restore'],
    measure: async (kind, { segments }) => ({ restore: await measureRestore(kind, segments) }),
  },
]

/**
 * Runs the benchmarks that need only one JournalNode. The benchmark `memory` measures the
 * JournalNode after it has been under load. Selecting `memory` therefore also runs the load
 * benchmarks.
 */
async function measureOne(kind: JournalNodeKind, { only }: MeasureOptions): Promise<JournalValues> {
  const rig = await JournalRig.start(kind)
  try {
    const start = [rig.startMs]
    const raw = only.has('raw') || only.has('memory') ? await measureRaw(rig) : []
    const isLoaded = only.has('eight') || only.has('memory')
    const eight = isLoaded ? [await measureEight(rig)] : []
    return { start, raw, eight, memory: [rig.memoryMB] }
  } finally {
    await rig.stop()
  }
}

/**
 * Runs the benchmark `raw`, in which writers call one JournalNode directly without a NameNode.
 * Returns one value for each of its table rows.
 */
export async function measureRaw(rig: JournalRig): Promise<readonly number[]> {
  const writers = await openWriters(rig.address, 1, rig.logIn)
  try {
    await writers.run(WARM_MS)
    const cpuBefore = rig.cpuSeconds
    const { perSecond, medianMs } = await writers.run(LOAD_MS)
    const calls = (perSecond * LOAD_MS) / 1_000
    const cpuSeconds = ((rig.cpuSeconds - cpuBefore) * 10_000) / calls
    return [perSecond, medianMs, cpuSeconds, syncedWriteMs(rig.directory)]
  } finally {
    writers.close()
  }
}

async function measureEight(rig: JournalRig): Promise<number> {
  const writers = await openWriters(rig.address, 8)
  try {
    return (await writers.run(LOAD_MS)).perSecond
  } finally {
    writers.close()
  }
}
