import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { otherThan, Rig } from '../../e2e/rig.ts'
import { Teardown, until } from '../../../support/child.ts'
import { startChromium } from '../../../support/chromium.ts'
import { BATON } from '../../../support/paths.ts'

/* Records in Chromium every header that the console shows while operators work on a real cluster. */

const teardown = new Teardown()
let rig: Rig
let page
beforeAll(async () => {
  rig = await Rig.start('header', { core: { 'ha.zookeeper.session-timeout.ms': '20000' } })
  teardown.add(() => rig.stop())
  const server = teardown.start({
    name: 'console',
    command: [...BATON, '--conf', rig.conf, 'console', '--http', '127.0.0.1:0'],
    logFile: join(rig.directory, 'logs/console.log'),
  })
  const found = () => /http:\S+/.exec(server.log)?.[0]
  const url = await until('the console listens', found, { watch: [server] })
  const browser = await startChromium()
  teardown.add(() => browser.close())
  page = await browser.newPage({ viewport: { width: 360, height: 700 } })
  page.setDefaultTimeout(60_000)
  await page.goto(url)
  await page.locator('.verdict.calm').waitFor()
  await page.evaluate(recordHeaders)
})
afterAll(() => teardown.run())

/** Runs in the browser. */
function recordHeaders() {
  globalThis.headers = new Set()
  const record = () => {
    const { className, textContent } = document.querySelector('.verdict')
    globalThis.headers.add(`${className}: ${textContent}`)
  }
  const changes = { subtree: true, childList: true, characterData: true, attributes: true }
  new MutationObserver(record).observe(document.querySelector('main'), changes)
}

const takeHeaders = () =>
  page.evaluate(() => {
    const all = [...globalThis.headers]
    globalThis.headers.clear()
    return all
  })

async function baton(...args) {
  const { exitCode, text } = await rig.baton(args)
  expect(exitCode, text).toBe(0)
  return text
}

test('twenty switchovers cause no alarm', async () => {
  let active = await rig.untilSettled()
  for (let count = 0; count < 20; count++) {
    await baton('haadmin', '-failover', active, otherThan(active))
    await page.locator('.verdict', { hasText: `${active} can take over` }).waitFor()
    active = otherThan(active)
  }
  const headers = await takeHeaders()
  expect(headers.filter(text => !text.startsWith('verdict calm'))).toEqual([])
  expect(headers.join()).toContain('A planned switchover is under way')
})

test('a controller that hands over as it stops causes no alarm', async () => {
  const active = await rig.untilSettled()
  const controller = rig.controller(active)
  controller.signal('SIGUSR2')
  await controller.exited
  await page.locator('.verdict', { hasText: `${otherThan(active)} is active` }).waitFor()
  rig.startController(active)
  await page.locator('.verdict.calm', { hasText: `${active} can take over` }).waitFor()
  expect((await takeHeaders()).filter(text => text.startsWith('verdict alarm'))).toEqual([])
})

test('an outage during a pause promises no failover, shows its remedy at once, and blames the pause', async () => {
  const active = await rig.untilSettled()
  await baton('pause', '--reason', 'new disks\nin rack 4')
  await page.locator('.findings .why', { hasText: 'new disks' }).waitFor()
  expect(await page.locator('.findings').innerText()).toContain(
    '"new disks\nin rack 4". Until then',
  )
  await takeHeaders()

  await rig.nameNode(active).kill()
  await page.locator('.verdict.alarm', { hasText: 'NO NameNode' }).waitFor()
  const alarms = (await takeHeaders()).filter(text => text.startsWith('verdict alarm'))
  expect(alarms.filter(text => !text.includes('No failover will come'))).toEqual([])
  const { y, height } = await page.locator('.first .remedy', { hasText: 'resume' }).boundingBox()
  expect(y + height).toBeLessThan(700)

  rig.startNameNode(active)
  await rig.untilState(active, 'standby')
  await baton('resume')
  const row = page.locator('.failovers li', { hasText: `${active} returns` })
  await row.locator('summary').press('Enter')
  const story = (await row.locator('.story').textContent()).replaceAll('\u00A0', ' ')
  const [phases] = /The pause took [\d.]+ s, .*and activation [\d.]+ m?s/.exec(story) ?? [story]
  expect(phases).toMatch(/^The pause took/)
  expect(await baton('explain')).toContain(phases)
})
