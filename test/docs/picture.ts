/**
 * `npm run picture` regenerates the screenshot of the console in README.md. It starts the demo
 * cluster, and cuts off the active NameNode. The screenshot shows the page after the failover and
 * the repair.
 */
import { readdirSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DIRECTORY_PREFIX } from '@baton/demo/running'
import { DEMO_DRILLS } from '@baton/demo'
import { runDemo } from '../../packages/cli/src/demo/demo.ts'
import { nodeIo } from '../../packages/cli/src/shared/io/node-io.ts'
import { Teardown, until } from '../support/child.ts'
import { startChromium } from '../support/chromium.ts'
import { cleanUpAfterUs } from '../support/clean-up.ts'
import { BATON, ROOT } from '../support/paths.ts'

const FILE = 'packages/console/failover.webp'
const BYTES_MAX = 100_000
const QUALITY_PERCENT = 70
const SIZE = { width: 1_280, height: 2_000 }
/** The README's first screen has room only for the verdict, the parts and the last failover. */
const EXCERPT_STYLE = '.verdict .host, .actions, .lanes { display: none }'
/** Shows the demo's fencing script without its temporary directory, also after an update of the page. */
const WITHOUT_DIRECTORIES = String.raw`{
  const directory = /[^\s(]*${DIRECTORY_PREFIX}[^\s)]*\//g
  const shorten = () => {
    const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT)
    for (let text; (text = texts.nextNode()); )
      if (text.data.match(directory)) text.data = text.data.replaceAll(directory, '')
  }
  shorten()
  const changes = { subtree: true, childList: true, characterData: true }
  new MutationObserver(shorten).observe(document.body, changes)
}`

const { kill, isolate } = DEMO_DRILLS

cleanUpAfterUs()
const io = { ...nodeIo(), program: BATON }
const tour = [isolate, { ...kill, fault: afterPicture }]
process.exitCode = await runDemo(io, { keep: false, json: false, tour })

/** Takes the screenshot before the next fault, because the demo has repaired its cluster by then. */
async function afterPicture(
  ...cluster: Parameters<typeof kill.fault>
): Promise<string | undefined> {
  const teardown = new Teardown()
  try {
    const page = await openPage(teardown)
    await page.locator('.verdict.calm').waitFor()
    await page.addStyleTag({ content: EXCERPT_STYLE })
    await page.evaluate(WITHOUT_DIRECTORIES)
    const lastFailover = page.locator('.failovers [id^=at-]').first()
    const { y = 0, height = 0 } = (await lastFailover.boundingBox()) ?? {}
    const session = await page.context().newCDPSession(page)
    const { data } = await session.send('Page.captureScreenshot', {
      ...{ format: 'webp', quality: QUALITY_PERCENT },
      clip: { x: 0, y: 0, width: SIZE.width, height: y + height, scale: 1 },
    })
    const picture = Buffer.from(data, 'base64')
    if ((await page.locator('body').innerText()).includes(DIRECTORY_PREFIX))
      throw new Error("it shows the demo's temporary directory")
    if (picture.length > BYTES_MAX) throw new Error(`it has ${picture.length} bytes: too many`)
    writeFileSync(join(ROOT, FILE), picture)
    await kill.fault(...cluster)
    return `${FILE} is made anew`
  } finally {
    await teardown.run()
  }
}

async function openPage(teardown: Teardown) {
  const [directory = ''] = readdirSync(tmpdir()).filter(name => name.startsWith(DIRECTORY_PREFIX))
  const conf = join(tmpdir(), directory, 'conf')
  const server = teardown.start({
    name: 'console',
    command: [...BATON, '--conf', conf, 'console', '--http', '127.0.0.1:0'],
    logFile: join(tmpdir(), 'console.log'),
  })
  const listens = (): string | undefined => /http:\S+/.exec(server.log)?.[0]
  const url = await until('the console listens', listens, { watch: [server] })
  const browser = await startChromium()
  teardown.add(() => browser.close())
  const page = await browser.newPage({ viewport: SIZE, colorScheme: 'light', bypassCSP: true })
  await page.goto(url)
  return page
}
