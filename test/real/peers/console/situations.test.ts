import type { Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { startChromium } from '../../../support/chromium.ts'
import { BATON } from '../../../support/paths.ts'
import { asInTable, readTable } from '../../situations/read-table.ts'
import { Stage } from '../../situations/stage.ts'
import type { MeasuredOutage, Shown } from '../../situations/stage.ts'

/*
 * Causes each failure of ../situations/situations.txt on real processes. Checks what the operator
 * is told, and that following the advice resolves the failure.
 */

const all = readTable()
const played = import.meta.env.MODE === 'peers-all' ? all : all.filter(({ isAlways }) => isAlways)

const teardown = new Teardown()
let stage: Stage
let browser: Awaited<ReturnType<typeof startChromium>>
beforeAll(async () => {
  stage = await Stage.start(teardown, { patienceMs: 60_000, onShown })
  browser = await startChromium()
  teardown.add(() => browser.close())
})
afterAll(() => teardown.run())

/** The logs grow between two commands. */
const withoutLogs = text =>
  text.replace(/\n {2}(?:\| |.*: (?:from |no recent |cannot read )).*/g, '')

/** Checks that `explain --why-not`, `history` and the web page agree with the status. */
async function onShown({ text, advice }: Shown): Promise<void> {
  await expectSameAdvice({ text, advice })
  const [, newest = ''] = (await stage.operatorHost.baton('history')).stdout.split('\n')
  const isOutage = text.includes('was the last active') && newest.includes('-> none known')
  if (isOutage) expect(newest).toContain(' so far')
  // Details may still be settling, so both are asked again until they agree.
  await vi.waitFor(
    async () => {
      const judgement = (await stage.readStatus()).text.split(/\n\nNAMENODE/)[0] ?? ''
      const whyNot = await stage.operatorHost.baton('explain --why-not')
      expect(withoutTimes(withoutLogs(whyNot.stdout))).toContain(
        withoutTimes(withoutLogs(judgement)),
      )
    },
    { timeout: 60_000 },
  )
  // The reader of a page does not have the console's HADOOP_CONF_DIR, so the page names the directory.
  const comparable = (lines: readonly string[]): string =>
    withoutTimes(lines.join('\n')).replaceAll(/ --conf(ig)? \S+/g, '')
  // If the console's user lacks a right, only starting the console as another user helps.
  const expected = comparable(advice.map(line => `→ ${line}`)).replace(
    /(not as \S+: sudo -u \w+ baton) status/,
    '$1 console',
  )
  await withPage(async page => {
    const remedies = page.locator('.findings .remedy')
    await expect.poll(async () => comparable(await remedies.allTextContents())).toBe(expected)
  })
}

/** Opens the page of a new console, which has the environment of the operator's host. */
async function withPage(look: (page: Page) => Promise<void>): Promise<void> {
  const own = new Teardown()
  const server = own.start({
    name: 'console',
    command: [...BATON, 'console', '--http', '127.0.0.1:0'],
    logFile: `${stage.operatorHost.directory}/logs/console.${Date.now()}.log`,
    env: stage.operatorHost.environment,
  })
  try {
    const listens = (): string | undefined => /http:\S+/.exec(server.log)?.[0]
    const url = await until('the console listens', listens, { watch: [server] })
    const page = await browser.newPage()
    own.add(() => page.close())
    await page.goto(url)
    await page.locator('.verdict').waitFor()
    await look(page)
  } finally {
    await own.run()
  }
}

/** Removes times and counts, which differ between commands that ran one after the other. */
function withoutTimes(text: string): string {
  return text.replaceAll(/\d\d:\d\d:\d\d|\d+ (?:ms|s|min|times)\b|once/g, '…')
}

/** The client asks at intervals, and on a busy machine it reads an answer late. */
const SLACK_MS = 500

/** Checks that the spans that Baton reports contain the times that the client has measured. */
function expectTrueTimes(outage: MeasuredOutage): void {
  const { ofClient, ofStatus, ofHistory } = outage
  const expectAtMost = (ms: number, limitMs: number): void =>
    expect(ms, JSON.stringify(outage)).toBeLessThanOrEqual(limitMs + SLACK_MS)
  const measuredMs = ofClient.untilMs - ofClient.fromMs
  expectAtMost(ofHistory.leastMs, measuredMs)
  if (ofHistory.precision !== 'least') expectAtMost(measuredMs, ofHistory.durationMs)
  if (ofStatus === null) return
  if (ofStatus.precision !== 'least') expectAtMost(ofStatus.untilMs, ofClient.fromMs)
  if (ofStatus.precision !== 'most') expectAtMost(ofClient.fromMs, ofStatus.untilMs)
}

/** Checks that `check` and `journal ls` repeat the advice on members that do not count. */
async function expectSameAdvice({ text, advice }: Pick<Shown, 'text' | 'advice'>): Promise<void> {
  if (!/, only \d usable|server has a full disk/.test(text)) return
  const commands = text.includes(' usable') ? ['check', 'journal ls'] : ['check']
  for (const command of commands) {
    const { exitCode, stdout } = await stage.operatorHost.baton(command)
    expect(exitCode, stdout).toBeGreaterThan(0)
    expect(stdout).toContain(advice[0])
  }
}

test.each(played.map(one => [one.title, one] as const))('%s', async (_, situation) => {
  const { says, actions, last, outage } = await stage.play(situation)
  expect(asInTable(says, situation.says)).toBe(asInTable(situation.says))
  expect(last.isHealthy, `after ${actions.join(', ')}:\n${last.text}`).toBe(true)
  if (outage !== undefined) expectTrueTimes(outage)
})
