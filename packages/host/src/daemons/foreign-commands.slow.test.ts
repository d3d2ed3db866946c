import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { expect, onTestFinished, test } from 'vitest'
import { createNodeHostReader } from '../node/node-host-reader.ts'
import { findForeignCommand } from './foreign-commands.ts'

const host = createNodeHostReader()
const SCRIPTS = {
  'bin/hdfs': '. hdfs-config.sh\nhadoop_add_subcommand datanode\nssh "$worker"',
  'bin/zkServer.sh': '. zkEnv.sh\nkill $(ps ax | grep java)',
  'bin/everything.sh': '"$HADOOP_HOME"/sbin/stop-dfs.sh',
  'bin/zookeeper-server-stop.sh':
    "PIDS=$(ps ax | grep -i QuorumPeerMain | awk '{print $1}')\nkill $PIDS",
  settings: 'DAEMONS="namenode datanode"',
  binary: '\x7fELF\0',
}

/** Searches a stop command. `@` stands for a folder with the scripts above, and with `wrapper`. */
function search(kind, command: string, wrapper = '') {
  const folder = mkdtempSync(`${tmpdir()}/baton-commands-`)
  onTestFinished(() => rmSync(folder, { recursive: true }))
  mkdirSync(`${folder}/bin`)
  const fill = (text: string) => text.replace(/(?<!\[|\$)@/g, '$TOP')
  for (const [name, text] of Object.entries({ ...SCRIPTS, wrapper }))
    writeFileSync(`${folder}/${name}`, fill(text), { mode: name === 'settings' ? 0o644 : 0o755 })
  const program = command.split(' ')[0].replace('@', folder)
  const commands = [{ setting: 'ExecStop', program, line: fill(command) }]
  const environment = `TOP="${folder}"`
  return findForeignCommand(host, {
    kind,
    unit: 'own.service',
    commands,
    environment,
    directory: '/',
  })
}

test.each([
  ['namenode', '/bin/kill -TERM $MAINPID'],
  ['namenode', '@/bin/hdfs --config /etc/hadoop/conf --daemon stop namenode'],
  ['zkfc', '/usr/lib/hadoop/sbin/hadoop-daemon.sh stop zkfc'],
  [
    'namenode',
    '/bin/sh -c echo stopping before the datanode && hdfs zkfc -formatZK; rm /data/datanode',
  ],
  ['namenode', '/bin/sh -c until nc -z journalnode 8485; do systemctl is-active zookeeper; done'],
  ['zkfc', '/bin/sh -c until @/bin/hdfs --daemon status namenode; do sleep 1; done'],
  ['zkfc', '/bin/sh -c until systemctl -q is-active zookeeper-server; do sleep 1; done'],
  ['namenode', '/usr/bin/pkill -f proc_namenode'],
  ['namenode', '/usr/bin/pkill -F /run/namenode.pid'],
  ['server', '@/bin/zkServer.sh stop'],
  ['server', '@/bin/zookeeper-server-stop.sh'],
  ['server', '/usr/bin/systemctl stop baton-server.service'],
])('a unit of a %s may run %s', async (kind, command) => {
  expect(await search(kind, command)).toBeUndefined()
})

test.each([
  '# This replaces stop-dfs.sh.\nalias down=stop-all.sh\n@/bin/hdfs --daemon "$1" "$2"',
  'case $2 in\n  namenode | datanode) hadoop-daemon.sh $1 $2 ;;\n  *) echo "Usage: $0 {namenode|datanode}" ;;\nesac',
  'pid=`cat /run/a.pid`\nps -fp $pid | grep java && kill -9 $pid',
  'HDFS_DATANODE_OPTS="-Drole=datanode"\n@/wrapper again\nservice own stop',
])('a wrapper for one daemon is accepted: %j', async wrapper => {
  expect(await search('namenode', '@/wrapper stop namenode', wrapper)).toBeUndefined()
})

test.each([
  ['/opt/hadoop/sbin/stop-dfs.sh', 'stop-dfs.sh'],
  ['/bin/su - hadoop -c stop-all.sh', 'stop-all.sh'],
  ['/bin/sh -c cd /opt && sbin/hadoop-daemons.sh stop namenode', 'hadoop-daemons.sh'],
  ['@/bin/hdfs --workers --daemon stop namenode', '--workers'],
  ['@/bin/hdfs --daemon stop datanode', 'datanode'],
  ['/bin/sh -c hdfs --daemon status zkfc && hdfs --daemon stop datanode', 'datanode'],
  ['/bin/bash -c @/bin/zkServer.sh stop', 'zkServer.sh'],
  ['/usr/bin/killall java', 'killall'],
  ['/usr/bin/pkill -f NameNode|DataNode', 'pkill'],
  ['/usr/bin/systemctl --no-block stop own hbase-master', 'systemctl … hbase-master'],
  ['/usr/sbin/service hadoop-hdfs-zkfc stop', 'service … hadoop-hdfs-zkfc'],
  ['/etc/init.d/hive stop', 'hive'],
  ['/usr/bin/supervisorctl stop all', 'supervisorctl'],
])('a unit of a NameNode may not run %s', async (command, word) => {
  expect(await search('namenode', command)).toBe(`ExecStop= has "${word}"`)
})

test.each([
  ['sudo -u hadoop \\\r\n  $HOME/sbin/$1-dfs.sh\r\n', '$1-dfs.sh'],
  ['(stop-yarn.sh)', 'stop-yarn.sh'],
  ['echo "stop-dfs.sh" | bash', 'stop-dfs.sh'],
  ['"$(dirname "$0")/bin/everything.sh"', 'stop-dfs.sh'],
  ['BIN=@/bin\ncd $BIN; ./everything.sh', 'stop-dfs.sh'],
  ['. @/settings\nfor one in $DAEMONS; do hdfs --daemon stop $one; done', 'datanode'],
  ['ALL=(namenode zkfc)\nfor one in "${ALL[@]}"; do halt_one $one; done', 'zkfc'],
  ['for host in a b; do ssh $host hdfs --daemon stop namenode; done', 'ssh'],
  ['pids=$(pgrep -u hdfs java)\nkill $pids', 'kill'],
  ['$ELSEWHERE/stop-cluster.sh', 'stop-cluster.sh'],
])('the search follows a wrapper: %j', async (wrapper, word) => {
  expect(await search('namenode', '/bin/sh -c @/wrapper stop', wrapper)).toContain(
    `has "${word}" (in /`,
  )
})

test("a site's own stop program is refused if it is no script", async () => {
  expect(await search('server', '@/binary stop')).toContain('is no script')
})
