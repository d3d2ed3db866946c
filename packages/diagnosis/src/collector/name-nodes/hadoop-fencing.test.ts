import { Configuration } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, test } from 'vitest'
import { readHadoopKeyFault } from './hadoop-fencing.ts'

test.each([
  ['/no/such/key', 'unusable'],
  ['/no/such/${user.name}/key', undefined],
  ['/no/such/${home}/key', undefined],
])("the missing key file %s is judged as %s for Hadoop's controller", async (path, kind) => {
  const conf = Configuration.fromEntries([
    ['dfs.ha.fencing.ssh.private-key-files', path],
    ['home', '${user.home}'],
  ])
  expect((await readHadoopKeyFault(createNodeRuntime(), conf, {}))?.kind).toBe(kind)
})
