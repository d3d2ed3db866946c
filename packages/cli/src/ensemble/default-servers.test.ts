import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { NetworkError } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'
import { emptyHost } from '../../test/test-io.ts'
import { findDefaultServers } from './default-servers.ts'

test('a local server comes after named site files, and before those of the installed Hadoop', async () => {
  const home = await mkdtemp(join(tmpdir(), 'baton-ensemble-'))
  onTestFinished(() => rm(home, { recursive: true }))
  const directory = join(home, 'etc/hadoop')
  await mkdir(directory, { recursive: true })
  await writeFile(
    join(directory, 'core-site.xml'),
    '<configuration><property><name>ha.zookeeper.quorum</name><value>zk1:2181</value></property></configuration>',
  )
  const find = (connect, conf) => {
    const runtime = async () => ({ ...createNodeRuntime(), network: { connect } })
    const io = { env: { HADOOP_HOME: home }, defaultConfDirectory: home, runtime, host: emptyHost }
    return findDefaultServers(io, { conf, overrides: [] })
  }
  const accept = async () => ({ destroy() {} })
  const refuse = address => Promise.reject(new NetworkError('ECONNREFUSED', address, 'refused'))
  expect(await find(accept, directory)).toBe('zk1:2181')
  expect(await find(accept)).toBe('localhost:2181')
  expect(await find(refuse)).toBe('zk1:2181')
})
