import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'
import { loadConfiguration } from '../shared/cluster/load-configuration.ts'
import { createNotifier } from './notify.ts'

test('an empty file in baton.zkfc.notify is a problem, but an empty value is not', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'baton-notify-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  writeFileSync(join(directory, 'hdfs-site.xml'), '<configuration/>')
  writeFileSync(join(directory, 'notify'), '\n')
  const runtime = createNodeRuntime()
  const io = { env: {}, runtime: async () => runtime }
  const create = async (value: string) => {
    const generic = { conf: directory, overrides: [['baton.zkfc.notify', value]] }
    const conf = await loadConfiguration(io, generic)
    return createNotifier({ io, generic, conf, runtime, nameservice: 'c' })
  }
  expect(await create('')).toBeUndefined()
  expect(await create(`@${directory}/notify`)).toEqual({
    problem: expect.stringContaining('it sends no notifications'),
  })
})
