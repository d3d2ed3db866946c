/*
 * Generates the parts of deploy/settings.md that stand between `<!--generated:NAME-->` and
 * `<!--end-->`. To write them again, run `npm test -- settings-page --update`.
 */
import { HADOOP_SETTINGS } from '@baton/hadoop'
import type { Setting } from '@baton/runtime/settings'
import { SERVER_SETTINGS } from '@baton/server'
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { SITE_SETTINGS } from '@baton/diagnosis/settings'

const PAGE = fileURLToPath(new URL('../../../deploy/settings.md', import.meta.url))
const isOwn = ({ key }: Setting): boolean => key.startsWith('baton.')

function table(settings: readonly Setting[]): string {
  const head = ['key', 'unit', 'default', 'since', 'reason']
  const rows = settings.map(one => {
    const usual = one.default ? `\`${one.default}\`` : 'unset'
    return [`\`${one.key}\``, one.unit, usual, one.since, one.reason]
  })
  return [head, head.map(() => '---'), ...rows].map(cells => `| ${cells.join(' | ')} |`).join('\n')
}

/** Lists the keys by the release that first read them. */
function names(settings: readonly Setting[]): string {
  const releases = [...new Set(settings.map(({ since }) => since))].sort()
  const lines = releases.map(release => {
    const keys = settings.filter(({ since }) => since === release).map(({ key }) => `\`${key}\``)
    return `- **Since ${release}:** ${[...new Set(keys)].sort().join(', ')}`
  })
  return lines.join('\n')
}

const PARTS = {
  site: table(SITE_SETTINGS),
  server: table(SERVER_SETTINGS.filter(isOwn)),
  hadoop: names(HADOOP_SETTINGS),
  zookeeper: names(SERVER_SETTINGS.filter(one => !isOwn(one))),
}

test("each of Baton's own keys has a unit and a reason", () => {
  const own = [...SITE_SETTINGS, ...SERVER_SETTINGS.filter(isOwn)]
  expect(own.filter(({ unit, reason }) => !unit || !reason).map(({ key }) => key)).toEqual([])
})

test('deploy/settings.md shows the keys that the code defines', async () => {
  let page = readFileSync(PAGE, 'utf8')
  for (const [name, text] of Object.entries(PARTS)) {
    const start = `<!--generated:${name}-->`
    expect(page).toContain(start)
    page = page.replace(
      new RegExp(`${start}.*?(?=<!--end-->)`, 's'),
      () => `${start}\n\n${text}\n\n`,
    )
  }
  await expect(page).toMatchFileSnapshot(PAGE)
})
