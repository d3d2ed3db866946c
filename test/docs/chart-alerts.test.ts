import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../support/paths.ts'

// Helm reads no file outside a chart, and npm packs no symbolic link.
test('the chart has a copy of the alert rules', async () => {
  const rules = readFileSync(join(ROOT, 'deploy/monitoring/baton-alerts.yml'), 'utf8')
  const copy = join(ROOT, 'deploy/container/chart/files/gen/baton-alerts.yml')
  const hint = 'the copy is out of date: run npm test -- test/docs --update'
  await expect(rules, hint).toMatchFileSnapshot(copy)
})
