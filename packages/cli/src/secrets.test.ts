import { fileURLToPath } from 'node:url'
import { beforeAll, expect, test } from 'vitest'
import { freePorts } from '@baton/runtime/node/free-ports'
import { run } from '../test/test-io.ts'

const STORES = fileURLToPath(new URL('../../security/test/key-stores', import.meta.url))
const SECRET = 'planted'

/**
 * A minimal controller configuration. It fails before connecting, and names only reserved ports.
 */
let site = {}
beforeAll(async () => {
  const [zookeeper, nn1, nn2] = await freePorts(3)
  site = {
    'dfs.nameservices': 'mycluster',
    'dfs.ha.namenodes.mycluster': 'nn1,nn2',
    'dfs.namenode.rpc-address.mycluster.nn1': `127.0.0.1:${nn1}`,
    'dfs.namenode.rpc-address.mycluster.nn2': `127.0.0.1:${nn2}`,
    'dfs.ha.namenode.id': 'nn1',
    'dfs.ha.automatic-failover.enabled': 'true',
    'dfs.ha.fencing.methods': 'shell(/bin/true)',
    'ha.zookeeper.quorum': `127.0.0.1:${zookeeper}`,
  }
})

test.each([
  ['ha.zookeeper.auth', SECRET],
  ['baton.events.redis.url', `redis:/:${SECRET}@:x`],
  ['hadoop.security.credential.provider.path', `localjceks://file${STORES}/credentials.jceks`],
  [
    'hadoop.zk.ssl.keystore.password',
    SECRET,
    {
      'hadoop.zk.ssl.enabled': 'true',
      'hadoop.zk.ssl.keystore.location': `${STORES}/key.p12`,
      'hadoop.zk.ssl.truststore.location': `${STORES}/trust.jks`,
    },
  ],
])('the error for an invalid %s names the key but not the secret', async (key, value, more) => {
  const entries = Object.entries({ ...site, ...more, [key]: value })
  const args = entries.flatMap(([name, text]) => ['-D', `${name}=${text}`])
  const env = { HADOOP_CREDSTORE_PASSWORD: SECRET }
  const { rc, stdout, stderr } = await run([...args, 'zkfc', '-formatZK', '-force'], { env })
  expect(rc).not.toBe(0)
  expect(stderr).toContain(key.replace(/password$/, ''))
  expect(stdout + stderr).not.toContain(SECRET)
})
