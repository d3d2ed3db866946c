import { Configuration } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { filesDisk } from '../../../hadoop/test/conf/files-disk.ts'
import { zooKeeperFlags, readJaasLogin } from './zookeeper-jaas.ts'

const FILE = 'java.security.auth.login.config'
const CLIENT = 'Client { x.DigestLoginModule required username="zkfc" password="hunter2"; };'

function read(entries: Readonly<Record<string, string>>, jaas = CLIENT) {
  const conf = Configuration.fromEntries(Object.entries(entries))
  return readJaasLogin(conf, filesDisk({ '/jaas.conf': jaas }))
}

test('the controller uses a JAAS login only if a file with a client section is configured', async () => {
  expect(await read({})).toBeUndefined()
  expect(await read({ [FILE]: '/jaas.conf' })).toBeDefined()
  expect(await read({ [FILE]: '/jaas.conf' }, 'Server { x.DigestLoginModule required; };')).toBe(
    undefined,
  )
  await expect(read({ [FILE]: '/none' })).rejects.toThrow(/\/none.*no such file/)
  const named = { [FILE]: '/jaas.conf', 'zookeeper.sasl.clientconfig': 'Other' }
  await expect(read(named)).rejects.toThrow('has no section "Other"')
})

test('ZooKeeper login properties are read from the JVM options, and the ZKFC options override HADOOP_OPTS', () => {
  const env = {
    HADOOP_OPTS: `-Xmx1g -D${FILE}=/all.conf -Dother=1`,
    HDFS_ZKFC_OPTS: `-D${FILE}="/zkfc.conf" -Dzookeeper.sasl.client.username=zk`,
  }
  expect([...new Map(zooKeeperFlags(env))]).toEqual([
    [FILE, '/zkfc.conf'],
    ['zookeeper.sasl.client.username', 'zk'],
  ])
})

test("a placeholder in the controller's JAAS file stands for a JVM option or a -D option", async () => {
  const jaas = CLIENT.replace('hunter2', '${pw}')
  await expect(read({ [FILE]: '/jaas.conf' }, jaas)).rejects.toThrow('that property is not set')
  expect(await read({ [FILE]: '/jaas.conf', pw: 'x' }, jaas)).toBeDefined()
  const surroundings = { env: { HDFS_ZKFC_OPTS: '-Dpw=x' }, systemProperties: {}, warn() {} }
  const conf = new Configuration(new Map(), surroundings).with([[FILE, '/jaas.conf']])
  expect(await readJaasLogin(conf, filesDisk({ '/jaas.conf': jaas }))).toBeDefined()
})
