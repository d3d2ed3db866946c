import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { run } from '../../support/child.ts'
import { BATON } from '../../support/paths.ts'
import { calmRig } from './calm-rig.ts'
import type { Rig } from './rig.ts'

const undisturbed = calmRig()

/*
 * Starts a misconfigured controller next to a working cluster. It has its own state directory and
 * port, so only the mistake under test can stop it.
 */
interface Row {
  readonly name: string
  /** Keys that are set with `-D key=value`. */
  readonly set?: Readonly<Record<string, string>>
  /** The arguments after `zkfc`. */
  readonly args?: readonly string[]
  readonly code: number
  /** The output must contain all of these. */
  readonly says: readonly (string | RegExp)[]
}

const fencing = (value: string): Readonly<Record<string, string>> => ({
  'dfs.ha.fencing.methods': value,
})
const NN1_RPC = 'dfs.namenode.rpc-address.mycluster.nn1'

const ROWS: readonly Row[] = [
  { name: 'no nameservice', set: { 'dfs.nameservices': '' }, code: 1, says: ['dfs.nameservices'] },
  {
    name: 'no quorum',
    set: { 'ha.zookeeper.quorum': '' },
    code: 1,
    says: ["Missing required configuration 'ha.zookeeper.quorum'"],
  },
  {
    name: 'a quorum of a host that does not exist',
    set: { 'ha.zookeeper.quorum': 'zk.invalid:2181', 'ha.zookeeper.session-timeout.ms': '1500' },
    code: 6,
    says: ['Unable to connect to ZooKeeper quorum at zk.invalid:2181', 'ha.zookeeper.quorum'],
  },
  {
    name: 'a quorum where nobody listens',
    set: { 'ha.zookeeper.quorum': '127.0.0.1:1', 'ha.zookeeper.session-timeout.ms': '1500' },
    code: 6,
    says: ['Unable to connect to ZooKeeper quorum at 127.0.0.1:1'],
  },
  {
    name: 'a quorum with a port out of range',
    set: { 'ha.zookeeper.quorum': '127.0.0.1:99999' },
    code: 1,
    says: ['ha.zookeeper.quorum', '127.0.0.1:99999', '-D'],
  },
  {
    name: 'a NameNode with a port out of range',
    set: { [NN1_RPC]: '127.0.0.1:70000' },
    code: 1,
    says: [NN1_RPC, '127.0.0.1:70000'],
  },
  {
    name: 'a time that is no number',
    set: { 'ha.zookeeper.session-timeout.ms': 'soon' },
    code: 1,
    says: ['ha.zookeeper.session-timeout.ms', 'soon', '-D'],
  },
  {
    name: 'a parent znode that is no path',
    set: { 'ha.zookeeper.parent-znode': 'hadoop-ha' },
    code: 1,
    says: ['ha.zookeeper.parent-znode', 'begins with /'],
  },
  {
    name: 'a parent znode that was never made',
    set: { 'ha.zookeeper.parent-znode': '/nowhere' },
    code: 3,
    says: ['Parent znode does not exist', '-formatZK'],
  },
  {
    name: 'fencing with an open parenthesis',
    set: fencing('shell(/bin/true'),
    code: 4,
    says: ['dfs.ha.fencing.methods', 'line 1', 'the closing ")" must end the line'],
  },
  {
    name: 'a Java class as fencing method',
    set: fencing('org.example.PowerFencer(rack7)'),
    code: 4,
    says: ['org.example.PowerFencer', 'Java classes cannot be run here', 'shell(...)'],
  },
  {
    name: 'automatic failover switched off',
    set: { 'dfs.ha.automatic-failover.enabled': 'false' },
    code: 5,
    says: ['Automatic failover is not enabled', 'NameNode at localhost/127.0.0.1:'],
  },
  {
    name: 'Kerberos',
    set: { 'hadoop.security.authentication': 'kerberos' },
    code: 1,
    says: ['hadoop.security.authentication', 'kerberos'],
  },
  {
    name: 'encrypted RPC',
    set: { 'hadoop.rpc.protection': 'privacy' },
    code: 1,
    says: ['hadoop.rpc.protection', 'privacy'],
  },
  {
    name: 'TLS to ZooKeeper',
    set: { 'hadoop.zk.ssl.enabled': 'true', 'ha.zookeeper.client.ssl.enabled': 'true' },
    code: 1,
    says: [/ssl\.enabled/],
  },
  {
    name: 'a bad argument',
    args: ['-formatzk'],
    code: 1,
    says: ['Usage: hdfs zkfc', 'Bad argument'],
  },
  {
    name: 'formatting over a znode without being asked',
    args: ['-formatZK', '-nonInteractive'],
    code: 2,
    says: ['/hadoop-ha/mycluster exists; nothing was changed; -force clears it'],
  },
  {
    name: 'formatting with nobody at the keyboard',
    args: ['-formatZK'],
    code: 2,
    says: ['/hadoop-ha/mycluster already exists', 'Standard input is closed, so the answer is N'],
  },
]

const zkfcArguments = (rig: Rig, row: Pick<Row, 'name' | 'set' | 'args'>): string[] => {
  const state = join(rig.directory, 'other-state', row.name.replaceAll(' ', '-'))
  const settings = {
    'dfs.ha.namenode.id': 'nn1',
    'baton.zkfc.state-dir': state,
    'dfs.ha.zkfc.port.mycluster.nn1': '0',
    ...row.set,
  }
  const options = Object.entries(settings).flatMap(([key, value]) => ['-D', `${key}=${value}`])
  return ['zkfc', ...options, ...(row.args ?? [])]
}

function expectSaid(text: string, says: Row['says']): void {
  for (const part of says) {
    if (typeof part === 'string') expect(text).toContain(part)
    else expect(text).toMatch(part)
  }
  // The error must not contain a stack trace.
  expect(text).not.toMatch(/^\s+at .*:\d+:\d+\)?$/m)
}

describe.concurrent('a controller with a wrong configuration', () => {
  test.each(ROWS)(
    'a misconfigured controller explains the error and exits with code $code (case: $name)',
    async row => {
      await undisturbed(async rig => {
        const ended = await rig.baton(zkfcArguments(rig, row))
        expect(ended.exitCode, ended.text).toBe(row.code)
        expectSaid(ended.text, row.says)
      })
    },
  )

  test('a controller whose port is in use exits with 1 and names the port', async () => {
    await undisturbed(async rig => {
      const port = String(rig.ports.nn2.zkfc)
      const set = { 'dfs.ha.zkfc.port.mycluster.nn1': port }
      const ended = await rig.baton(zkfcArguments(rig, { name: 'port taken', set }))
      expect(ended.exitCode).toBe(1)
      expect(ended.stderr).toContain(`127.0.0.1:${port}`)
    })
  })
})

/** Site files that are not valid Hadoop XML. */
const BROKEN_FILES = [
  ['cut off', '<configuration><property><name>a</name>'],
  ['JSON', '{"dfs.nameservices": "mycluster"}'],
  ['another root element', '<?xml version="1.0"?><site/>'],
] as const

describe.concurrent('a site file that is broken', () => {
  test.each(BROKEN_FILES)(
    'the controller and haadmin fail and name the file if hdfs-site.xml is not valid Hadoop XML (%s)',
    async (name, text) => {
      await undisturbed(async rig => {
        const directory = join(rig.directory, `broken ${name}`)
        mkdirSync(directory)
        cpSync(join(rig.conf, 'core-site.xml'), join(directory, 'core-site.xml'))
        const file = join(directory, 'hdfs-site.xml')
        writeFileSync(file, text)
        const env = { HADOOP_CONF_DIR: directory }
        const [zkfc, haadmin] = await Promise.all([
          run([...BATON, 'zkfc'], { env }),
          run([...BATON, 'haadmin', '-getAllServiceState'], { env }),
        ])
        expect([zkfc.exitCode, haadmin.exitCode]).toEqual([1, 255])
        expectSaid(zkfc.text, [file])
        expectSaid(haadmin.text, [file])
        rmSync(directory, { recursive: true })
      })
    },
  )
})

test.concurrent('a controller without a fencing method exits with 4', async () => {
  await undisturbed(async rig => {
    const directory = join(rig.directory, 'no fencing')
    cpSync(rig.conf, directory, { recursive: true })
    const file = join(directory, 'hdfs-site.xml')
    const property = /<property><name>dfs\.ha\.fencing\.methods<\/name>.*<\/property>/
    writeFileSync(file, readFileSync(file, 'utf8').replace(property, ''))
    const args = zkfcArguments(rig, { name: 'no fencing' })
    const ended = await run([...BATON, ...args], { env: { HADOOP_CONF_DIR: directory } })
    expect(ended.exitCode, ended.text).toBe(4)
    expectSaid(ended.text, ['Fencing is not configured for NameNode at localhost/127.0.0.1:'])
  })
})
