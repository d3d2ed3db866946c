import { expect, test } from 'vitest'
import { planLines } from './render.ts'

test('the plan sums up its files, and a dry run lists them', () => {
  const paths = ['/etc/systemd/system/a.d/b.conf', '/etc/systemd/system/c', '/etc/baton/zkfc.env']
  const adoption = { files: paths.map(path => ({ path })), obsolete: ['/etc/old'] }
  const plan = { refusals: [], warnings: [], steps: [{ action: 'adopt', text: 'zkfc', adoption }] }
  const files = isDryRun =>
    planLines('m1', plan, { isDryRun })
      .slice(2, -1)
      .map(line => line.trim())
  expect(files(false)).toEqual(['adds 3 files below /etc/systemd, /etc/baton', 'removes /etc/old'])
  expect(files(true)).toEqual([...paths.map(path => `adds ${path}`), 'removes /etc/old'])
})
