import { afterAll, beforeAll, expect, test } from 'vitest'
import { canConnect, Teardown, until } from '../../../support/child.ts'
import { EditWriter } from '../../../support/edit-writer.ts'
import { HadoopCluster } from '../../../support/hadoop-cluster.ts'
import { jarsOf, javaCommand, QUICK_JAVA } from '../../../support/java.ts'
import { Ansible } from './ansible.ts'
import { NUMBERS, startJavaHosts, startUnit } from './java-hosts.ts'
import type { JavaHosts } from './java-hosts.ts'

/*
 * The playbooks replace the JournalNodes and controllers of real NameNodes while a client writes. A
 * NameNode that loses its majority of JournalNodes would exit. The test hosts need root.
 */
const IDS = ['nn1', 'nn2'] as const
const CONF = '/etc/hadoop/conf'
const EDITS = { 'dfs.journalnode.edits.dir': '/var/lib/hadoop/journal' }
const MAIN = {
  'hadoop-hdfs-journalnode': 'org.apache.hadoop.hdfs.qjournal.server.JournalNode',
  'hadoop-hdfs-zkfc': 'org.apache.hadoop.hdfs.tools.DFSZKFailoverController',
}
/** The Java units. Only the first two hosts run a controller. */
const JAVA = ['zookeeper', ...Object.keys(MAIN)]

const teardown = new Teardown()
afterAll(() => teardown.run())

let at: JavaHosts
let cluster: HadoopCluster
let ansible: Ansible
let writer: EditWriter

function javaUnit(unit: keyof typeof MAIN): readonly string[] {
  const flags = ['-Xmx192m', ...QUICK_JAVA, '-Dhadoop.log.dir=/var/log']
  return javaCommand('hadoop', MAIN[unit], { flags, classPath: [CONF] })
}

beforeAll(async () => {
  at = await startJavaHosts(teardown)
  const { hosts, fabric, folder } = at
  const [[name, value] = []] = Object.entries(EDITS)
  const edits = `<property><name>${name}</name><value>${value}</value></property>`
  for (const host of hosts) {
    await host.open(jarsOf('hadoop'))
    await host.write(`${CONF}/hdfs-site.xml`, `<configuration>${edits}</configuration>`)
    await startUnit(host, 'hadoop-hdfs-journalnode', 'root', javaUnit('hadoop-hdfs-journalnode'))
  }
  await until('the JournalNodes listen', async () => {
    const ask = (number: number) => canConnect(fabric.clientAddress(number).host, 8485)
    return (await Promise.all(NUMBERS.map(ask))).every(Boolean)
  })
  const all = (port: number, between: string) =>
    hosts.map(({ name }) => `${name}:${port}`).join(between)
  cluster = await HadoopCluster.start({
    teardown,
    connectString: all(2181, ','),
    fabric: {
      clientAddress: number => fabric.clientAddress(number),
      peerAddress: (viewer, number) => fabric.peerAddress(viewer, number),
      command: (number, command) => hosts[number - 1]?.command(command) ?? command,
    },
    journalNodes: [],
    hdfs: {
      ...EDITS,
      'dfs.namenode.shared.edits.dir': `qjournal://${all(8485, ';')}/mycluster`,
      'dfs.ha.log-roll.period': '2',
      'dfs.ha.tail-edits.period': '1',
    },
  })
  for (const host of hosts) await host.mustRun(`cp ${cluster.configuration}/* ${CONF}`)
  await cluster.formatZooKeeper('java')
  const nameNodes = hosts.slice(0, IDS.length)
  for (const host of nameNodes) {
    await startUnit(host, 'hadoop-hdfs-zkfc', 'root', javaUnit('hadoop-hdfs-zkfc'))
  }
  await cluster.active()
  const groups = { zookeeper: hosts, journalnodes: hosts, namenodes: nameNodes }
  const account = { baton_hdfs_user: 'root', baton_hdfs_group: 'root' }
  ansible = await Ansible.create(folder, groups, { baton_package: at.packageFile, ...account })
  writer = new EditWriter(cluster.probe, IDS, 'exchange')
  teardown.add(() => writer.stop())
})

/** Returns which of these units are running on each host. */
async function running(units: readonly string[]): Promise<readonly (readonly string[])[]> {
  const ask = async (host: JavaHosts['hosts'][number]) => {
    const shown = (await host.mustRun(`systemctl show ${units.join(' ')}`)).split('\n\n')
    return units.filter((_, index) => shown[index]?.includes('ActiveState=active'))
  }
  return Promise.all(at.hosts.map(ask))
}

test('ansible-playbook --check succeeds for ZooKeeper, the JournalNodes and the controllers, and changes nothing', async () => {
  const { exitCode, text } = await ansible.play('from-java.yml', '--check')
  expect(exitCode, text).toBe(0)
  expect(await running(JAVA)).toEqual([JAVA, JAVA, JAVA.slice(0, 2)])
})

test.each([
  ['from-java.yml', 'baton-journalnode', 'baton-zkfc'],
  ['to-java.yml', 'hadoop-hdfs-journalnode', 'hadoop-hdfs-zkfc'],
])(
  'the playbook %s replaces every JournalNode and controller, and no edit is lost',
  async (playbook, journalNode, controller) => {
    const { exitCode, text } = await ansible.play(playbook, '--tags', 'journalnodes,controllers')
    expect(exitCode, text).toBe(0)
    const both = [journalNode, controller]
    const units = ['baton-journalnode', 'baton-zkfc', ...Object.keys(MAIN)]
    expect(await running(units)).toEqual([both, both, [journalNode]])
    const active = await cluster.active()
    expect(await writer.missingOn(active)).toEqual([])
    // No NameNode has exited for lack of JournalNodes.
    expect([...cluster.nameNodes.values()].map(({ exitCode: code }) => code)).toEqual([
      undefined,
      undefined,
    ])
  },
)
