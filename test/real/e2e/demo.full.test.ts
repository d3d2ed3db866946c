import { readdirSync, readFileSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { Child, run, until } from '../../support/child.ts'
import { BATON, temporaryDirectory } from '../../support/paths.ts'

interface DemoResult {
  readonly rows: readonly { readonly writeOutageMs: number; readonly kept: boolean }[]
  readonly totalMs: number
  readonly acknowledgedCount: number
  readonly lostCount: number
  readonly twoActiveCount: number
  readonly broken: readonly string[]
}

/**
 * Starts the demo with its own temporary directory, so that the test can see what it leaves behind.
 */
function startDemo(command: readonly string[]) {
  const { path, remove } = temporaryDirectory('e2e-demo')
  const temporary = join(path, 'tmp')
  mkdirSync(temporary)
  const child = new Child({
    name: 'demo',
    command,
    logFile: join(path, 'demo.log'),
    // Otherwise tsx would leave its cache in that directory.
    env: { TMPDIR: temporary, TSX_DISABLE_CACHE: '1' },
  })
  return { child, temporary, remove }
}

/** Three servers and three JournalNodes. */
const DAEMONS_AT_START = 6
/** The demo and its ten daemons. */
const PLAYGROUND_PROCESSES = 11

/** The exit code that `Child` reports for a process that a signal killed. */
const ENDED_BY_SIGNAL = 128

/**
 * Returns the processes with this TMPDIR, which are those that the demo started, including orphans.
 */
function processesOf(temporary: string): number[] {
  return readdirSync('/proc')
    .map(Number)
    .filter(pid => pid > 0 && environmentOf(pid).includes(`TMPDIR=${temporary}\0`))
}

function environmentOf(pid: number): string {
  try {
    return readFileSync(`/proc/${pid}/environ`, 'latin1')
  } catch (error) {
    // The process has exited meanwhile, or belongs to another user.
    const { code = '' } = error as NodeJS.ErrnoException
    if (['ENOENT', 'ESRCH', 'EACCES', 'EPERM'].includes(code)) return ''
    throw error
  }
}

async function expectNothingLeft(temporary: string): Promise<void> {
  const ended = (): boolean => processesOf(temporary).length === 0
  await until('every process of the demo has ended', ended)
  expect(readdirSync(temporary)).toEqual([])
}

/** Returns the end of the log, which has the demo's result or its error. */
function lastLines(log: string): string {
  return log.trimEnd().split('\n').slice(-30).join('\n')
}

describe.concurrent('the demo', () => {
  test('baton demo passes all its checks, and leaves no process or file behind', async () => {
    const startedAt = performance.now()
    const { child, temporary, remove } = startDemo([...BATON, 'demo', '--json'])
    try {
      const code = await child.exited
      const elapsedMs = performance.now() - startedAt
      const { log } = child
      expect(code, lastLines(log)).toBe(0)
      const result = JSON.parse(log.slice(log.indexOf('\n{\n'))) as DemoResult
      expect(result).toMatchObject({ lostCount: 0, twoActiveCount: 0, broken: [] })
      expect(result.acknowledgedCount).toBeGreaterThan(0)
      expect(result.rows.filter(row => !row.kept)).toEqual([])
      expect(result.rows).toHaveLength(6)
      const story = log.slice(0, log.indexOf('\n{\n'))
      expect(story).toMatch(/cut off[^]*freezes[^]*takes over[^]*fencing script kills/)
      expect(story.split('\n').length).toBeLessThanOrEqual(20)
      expect(story).not.toMatch(/.{81}/)
      const outagesMs = result.rows.reduce((sum, row) => sum + row.writeOutageMs, 0)
      expect(result.totalMs).toBeGreaterThan(outagesMs)
      expect(result.totalMs).toBeLessThan(elapsedMs)
      await expectNothingLeft(temporary)
    } finally {
      await child.kill()
      remove()
    }
  })

  const demo = [...BATON, 'demo']
  const playground = [...demo, '--playground']
  const ends = [
    ['SIGINT in the middle of the tour', demo, 'is cut off', ['SIGINT']],
    ['two SIGINTs, as when npm forwards a Ctrl-C', demo, 'Starting', ['SIGINT', 'SIGINT']],
    ['SIGTERM', demo, 'Starting', ['SIGTERM']],
    ['a SIGINT to the playground', playground, 'baton switchover', ['SIGINT']],
  ] as const
  test('baton drill injects faults into the playground, and repairs it afterwards', async ({
    expect,
  }) => {
    const { child, temporary, remove } = startDemo(playground)
    let byHand: Child | undefined
    try {
      await until('it is kept', () => child.log.includes('baton drill'), { watch: [child] })
      const env = { TMPDIR: temporary }
      const status = await run([...BATON, 'status'], { env })
      expect(status.text).toMatch(
        /^Using the demo that runs on this machine: .*\ndemo: nn\d is active/,
      )
      expect((await run([...BATON, 'check'], { env })).stdout).toContain('checked: this host')
      // Replaces one of the demo's controllers with one that is started by hand.
      const args = ['-D', 'dfs.ha.namenode.id=nn2', 'zkfc']
      const isReplaced = (pid: number): boolean =>
        readFileSync(`/proc/${pid}/cmdline`, 'latin1').includes(args.join('\0'))
      for (const pid of processesOf(temporary).filter(isReplaced)) process.kill(pid, 'SIGKILL')
      const [, directory = ''] = /(\S+)\/env\.sh/.exec(child.log) ?? []
      const conf = join(directory, 'conf')
      const command = [...BATON, '--conf', conf, ...args]
      byHand = new Child({ name: 'by hand', command, logFile: `${temporary}.log`, env })
      await until(
        'it watches the lock',
        () => /lockHeldByOther|sessionReattach/.test(byHand?.log ?? ''),
        {
          watch: [byHand],
        },
      )
      for (const kind of ['hang', 'isolate', 'power-off']) {
        const { exitCode, stdout, text } = await run([...BATON, 'drill', kind, '--json'], { env })
        expect(exitCode, text).toBe(0)
        const row = { kept: true, falseFailoverCount: 0, activationMs: expect.any(Number) }
        expect(JSON.parse(stdout)).toMatchObject({ rows: [row], lostCount: 0, broken: [] })
        // A controller that has just restarted is still running its fencing check.
        await expect.poll(() => processesOf(temporary)).toHaveLength(PLAYGROUND_PROCESSES)
        for (const id of ['nn1', 'nn2']) {
          const pid = Number(readFileSync(join(directory, `${id}.pid`), 'utf8'))
          expect(processesOf(temporary)).toContain(pid)
        }
      }
      expect(readdirSync(temporary)).toHaveLength(1)
    } finally {
      await byHand?.kill()
      // The demo is stopped cleanly, because a killed demo would leave processes that keep writing.
      child.signal('SIGINT')
      await child.exited
      remove()
    }
  })

  test.each(ends)(
    'baton demo exits with 130 and leaves no process or file behind after %s',
    async (_, command, text, signals) => {
      const { child, temporary, remove } = startDemo(command)
      try {
        const underWay = (): boolean =>
          child.log.includes(text) && processesOf(temporary).length > DAEMONS_AT_START
        await until('the demo is under way', underWay, { watch: [child] })
        for (const signal of signals) {
          child.signal(signal)
          const heard = (): boolean => child.log.includes('Interrupted')
          await until('the demo has heard it', heard, { everyMs: 1 })
        }
        const ended = (): boolean => child.exitCode !== undefined
        await until('the demo has ended', ended)
        // A late second signal may kill the process after it has removed its signal handlers.
        const codes = signals.length > 1 ? [130, ENDED_BY_SIGNAL] : [130]
        expect(codes, child.log).toContain(child.exitCode)
        await expectNothingLeft(temporary)
      } finally {
        await child.kill()
        remove()
      }
    },
  )
})
