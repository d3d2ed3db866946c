import { Configuration } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { readZkfcConfig, stateDirectories } from './config.ts'
import type { ZkfcConfig } from './config.ts'
import { filesDisk } from '../../../hadoop/test/conf/files-disk.ts'

function read(entries: Readonly<Record<string, string>>): Promise<ZkfcConfig> {
  const all = { 'ha.zookeeper.quorum': 'zk:2181', ...entries }
  return readZkfcConfig(Configuration.fromEntries(Object.entries(all)), 'ns', {
    disk: filesDisk({}),
  })
}

test('the state directory may be given as a file: URI', async () => {
  const tmp = await read({ 'hadoop.tmp.dir': 'file:/srv/tmp' })
  expect(tmp.stateDirectory).toBe('/srv/tmp/baton')
  expect((await read({ 'baton.zkfc.state-dir': 'file:///a%20b' })).stateDirectory).toBe('/a b')
  const remote = read({ 'baton.zkfc.state-dir': 'file://host/a' })
  await expect(remote).rejects.toThrow(
    'baton.zkfc.state-dir = "file://host/a" (-D): names the host',
  )
  // Hadoop's controller ignores this key, so an invalid value must not prevent the start.
  expect((await read({ 'hadoop.tmp.dir': 'file://srv/tmp' })).stateDirectory).toBe('/tmp/baton')
})

test("commands also look for a controller's state where the unit of each nameservice keeps it", () => {
  const find = names => stateDirectories(Configuration.fromEntries([['dfs.nameservices', names]]))
  expect(find('sales,logs')).toContain('/var/lib/baton-zkfc-logs')
  expect(find('logs')).not.toContain('/var/lib/baton-zkfc-logs')
})

test('the transitionToActive timeout counts as set by the operator even if the configured value equals the default', async () => {
  const key = 'ha.failover-controller.new-active.rpc-timeout.ms'
  expect((await read({})).isNewActiveTimeoutSet).toBe(false)
  expect((await read({ [key]: '60000' })).isNewActiveTimeoutSet).toBe(true)
})
