import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { UNIT_RULES, applyRules } from '@baton/diagnosis/check'
import { nameNodeUnits } from './units.ts'

let root = ''
beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'baton-units-'))
  const files = {
    'etc/hadoop-namenode.service': '[Service]\nRestart=no\n',
    'lib/hadoop-namenode.service': '[Service]\nRestart=always\n',
    'lib/hdfs-namenode@.service': '[Service]\nRestart=no\n',
    'etc/hdfs-namenode@.service.d/own.conf': '[Service]\nRestart=on-failure\n',
    'lib/hadoop-secondarynamenode.service': '[Service]\n',
    'lib/namenode.service': '[Service]\nType=simple\n',
  }
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true })
    writeFileSync(join(root, name), text)
  }
})
afterAll(() => rmSync(root, { recursive: true }))

test('baton check reports a systemd unit that would not restart its NameNode after a failure', async () => {
  const units = await nameNodeUnits(['etc', 'none', 'lib'].map(name => join(root, name)))
  const found = applyRules(UNIT_RULES, units).map(({ why }) => why.replace(/:.*/, ''))
  expect(found.sort()).toEqual(['"no" in hadoop-namenode.service', '"no" in namenode.service'])
})
