import { DiskError, silentLogger } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, test } from 'vitest'
import { configurationXml, filesDisk, property } from '../../test/conf/files-disk.ts'
import { Configuration, openWebClientTls, openWebServerTls } from '../conf/index.ts'
import { serviceAuthorization } from './service-authorization.ts'

const FILES = {
  '/conf/core-site.xml': configurationXml(property('hadoop.security.authorization', 'true')),
  '/conf/hdfs-site.xml': configurationXml(property('dfs.http.policy', 'HTTPS_ONLY')),
  '/conf/hadoop-policy.xml': configurationXml(
    '<xi:include href="acls.xml"><xi:fallback/></xi:include>',
  ),
  '/conf/ssl-client.xml': configurationXml(
    property('ssl.client.keystore.location', '/conf/key.jks'),
  ),
}

async function loadWithPrivate(name) {
  const path = `/conf/${name}`
  const disk = filesDisk({ ...FILES, [path]: new DiskError('EACCES', path) })
  const conf = await Configuration.load({ disk, directory: '/conf', env: {}, skipsForbidden: true })
  const visible = { ...disk, stat: async at => (at === path ? { size: 1 } : disk.stat(at)) }
  return { conf, runtime: { ...createNodeRuntime(), disk: visible, logger: silentLogger } }
}

const authorize = async (conf, runtime) => serviceAuthorization({ conf, runtime })

test.each([
  ['ssl-server.xml', openWebServerTls],
  ['ssl-client.xml', openWebClientTls],
  ['hadoop-policy.xml', authorize],
  ['acls.xml', authorize],
])('a private %s stops only the program that uses it', async (name, use) => {
  const { conf, runtime } = await loadWithPrivate(name)
  await expect(use(conf.with([]), runtime)).rejects.toThrow(`${name}: could not be read: EACCES`)
})

test.each(['ssl-server.xml', 'hadoop-policy.xml', 'key.jks'])(
  'an HTTPS client works without the right to read %s',
  async name => {
    const { conf, runtime } = await loadWithPrivate(name)
    expect((await openWebClientTls(conf, runtime))().certificates).toBeUndefined()
  },
)

test('a private hdfs-site.xml stops every program', async () => {
  await expect(loadWithPrivate('hdfs-site.xml')).rejects.toThrow('EACCES')
})
