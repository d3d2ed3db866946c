/** The procedures of deploy/manual/backup.md. */
import { expect } from 'vitest'
import type { SystemdHost } from '../../../systemd/host.ts'
import { untilPort } from '../java-pair.ts'
import { NAMENODE_UNIT } from '../operator.ts'
import { backup } from './manual-section.ts'
import {
  EMPTY_SERVER,
  SLOWLY,
  untilDone,
  withTicket,
  ZOO_CFG,
  type ObserverSite,
} from './observer-site.ts'

/** What an adopted host has in place of the account and the file of Baton's package. */
const ADOPTED = {
  '-u baton': '-u zookeeper',
  '-o baton -g baton': '-o zookeeper -g zookeeper',
  '/etc/baton/zoo.cfg': ZOO_CFG,
  '/var/lib/baton-server': '/srv/hadoop/zk',
}

type Site = Pick<ObserverSite, 'pair'>

export async function backUpAndRestore({ pair }: Site): Promise<void> {
  const [host] = pair.hosts
  await host.mustRun('install -d -o hdfs /backup/hdfs')
  await withTicket(host, backup('Backup and restore')('-fetchImage'))
  await host.mustRun('test -s /backup/hdfs/mycluster/fsimage_*[0-9]')

  const save = backup('Back up the coordination service')
  await host.mustRun(save('install', ADOPTED))
  await host.mustRun('baton zkcli create /kept before')
  await host.mustRun(`cd /srv/hadoop; ${save('server backup', ADOPTED)}`)
  const file = await host.mustRun('ls /backup/zk/snapshot.*')
  await host.mustRun('baton zkcli set /kept after')

  const restore = backup('Restore a backup')
  for (const one of pair.hosts) await one.mustRun(restore('stop baton-server'))
  const values = { ...ADOPTED, '/backup/zk/snapshot.500000123.gz': file }
  await host.mustRun(`cd /srv/hadoop; ${restore('server restore', values)}`)
  for (const one of pair.hosts) await one.mustRun(restore('start baton-server'))
  expect(await untilDone(host, 'baton zkcli get /kept')).toContain('before')
  await host.mustRun(restore('rm -r', ADOPTED))
}

export async function rebuildLostMajority({ pair }: ObserverSite): Promise<void> {
  const [, second, third] = pair.hosts
  for (const host of [second, third]) await host.mustRun(EMPTY_SERVER)
  await second.mustRun(`cd /srv/hadoop/zk; sudo -u zookeeper ${backup('Lost majority')('touch')}`)
  await second.mustRun('systemctl start baton-server')
  expect(await untilDone(second, 'baton zkcli get /kept')).toContain('before')
  await third.mustRun('systemctl start baton-server')
}

/** Leaves only the saved image in a NameNode's directory. */
export async function putImageBack(host: SystemdHost, nameservice: string, directory: string) {
  const image = await host.mustRun(`cd /backup/hdfs/${nameservice}; ls fsimage_*[0-9]`)
  const values = { NAMESERVICE: nameservice, fsimage_TXID: image }
  const commands = backup('Start from an old image')('md5sum', values)
  await host.mustRun(`cd ${directory}/current; sudo -u hdfs sh`, commands)
}

/** Stops HDFS. The JournalNodes' edits reach back to the backup, so no file may be lost. */
export async function startFromOldImage(site: ObserverSite): Promise<void> {
  const { pair, observer } = site
  const [host, ...others] = pair.hosts
  const dataNodes = [observer, pair.client]
  const start = backup('Start from an old image')
  const countFiles = async () => (await pair.beanOn(host, 'FSNamesystemState')).FilesTotal
  const [standby, active] = await site.roles()
  const { FilesTotal } = await pair.beanOn(active, 'FSNamesystemState')
  for (const one of [standby, observer, active]) await one.mustRun('systemctl stop baton-zkfc')
  for (const one of pair.hosts) await one.mustRun(`systemctl stop ${NAMENODE_UNIT}`)
  for (const one of dataNodes) await one.mustRun('systemctl stop hadoop-hdfs-datanode')

  await putImageBack(host, 'mycluster', '/srv/hadoop/dfs/name')
  const guard = `<property><name>${start('min.datanodes')}</name><value>2</value></property>`
  await site.edit('</configuration>', `${guard}</configuration>`, [host])
  await host.mustRun(`systemctl start ${NAMENODE_UNIT}`)
  await untilPort(host, 8020)
  await host.mustRun('systemctl start baton-zkfc')
  if (/paused/.test((await host.run(start('baton status'))).text))
    await host.mustRun(start('resume'))
  await pair.untilActive(host)
  for (const one of dataNodes) await pair.startDaemon(one, 'datanode')
  await expect.poll(() => pair.beanOn(host, 'NameNodeInfo'), SLOWLY).toMatchObject({ Safemode: '' })
  expect(await countFiles()).toBe(FilesTotal)

  await site.edit(guard, '', [host])
  for (const one of others)
    await one.mustRun(
      `sudo -u hdfs ${start('-bootstrapStandby')}; systemctl start ${NAMENODE_UNIT} baton-zkfc`,
    )
  await site.makeObserver()
}
