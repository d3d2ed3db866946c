import { Configuration } from '@baton/hadoop'
import { nodeClock } from '@baton/runtime/node'
import { expect, test } from 'vitest'
import { PreconditionCheck } from './precondition-check.ts'

test.each([
  ['{"active":{"/name":"IMAGE_AND_EDITS","/image":"IMAGE"}}', ['/name']],
  ['{"active":{"/name":{"toString":0}}}', []],
  ['{"active":null}', []],
  ['{"active":"EDITS"}', []],
  ['<html>', []],
])('if the web port names the directories %s, those with edits are %j', async (text, paths) => {
  const check = new PreconditionCheck({
    runtime: { clock: nodeClock },
    config: {},
    local: { conf: Configuration.fromEntries([]) },
    others: [],
    access: { recent: { read: async () => ({ bean: { NameDirStatuses: text } }) } },
    servers: () => [],
    client: () => undefined,
    whyUnwritable: async () => undefined,
  })
  const { editDirectories } = await check.run()
  expect(editDirectories.inUse.map(({ path }) => path)).toEqual(paths)
})
