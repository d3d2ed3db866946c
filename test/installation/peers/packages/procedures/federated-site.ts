/**
 * The production site with a second nameservice, `logs`, and with ViewFs as the default file system.
 * Both nameservices call their NameNodes nn1 and nn2, and the second host has both nn2.
 */
import { expect, vi } from 'vitest'
import type { SystemdHost } from '../../../systemd/host.ts'
import { CONF, JavaPair, untilPort } from '../java-pair.ts'
import { PRODUCTION_SITE, takeFenced } from '../production-site.ts'
import { SLOWLY, untilDone } from './observer-site.ts'

export const NAMESERVICES = ['mycluster', 'logs']
export const LOGS_DIRECTORY = '/srv/hadoop/logs-name'

const JOURNALNODES = [1, 2, 3].map(number => `nn${number}.example.com:8485`).join(';')
const LOGS_KEYS = {
  'dfs.nameservices': NAMESERVICES.join(),
  'dfs.ha.namenodes.logs': 'nn1,nn2',
  'dfs.namenode.rpc-address.logs.nn1': 'nn3.example.com:8030',
  'dfs.namenode.rpc-address.logs.nn2': 'nn2.example.com:8030',
  'dfs.namenode.https-address.logs.nn1': 'nn3.example.com:9881',
  'dfs.namenode.https-address.logs.nn2': 'nn2.example.com:9881',
  'dfs.ha.zkfc.port.logs': '8029',
  'dfs.namenode.name.dir.logs': LOGS_DIRECTORY,
  'dfs.namenode.shared.edits.dir.logs': `qjournal://${JOURNALNODES}/logs`,
  'dfs.client.failover.proxy.provider.logs':
    'org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider',
  'fs.viewfs.mounttable.site.link./files': 'hdfs://mycluster/files',
  'fs.viewfs.mounttable.site.link./logs': 'hdfs://logs/logs',
}

/** Returns the name of Hadoop's unit on the host with two NameNodes. */
export const sharedUnit = (daemon: string, nameservice: string): string =>
  nameservice === 'logs' ? `hadoop-hdfs-${daemon}-logs` : `hadoop-hdfs-${daemon}`

async function prepare(host: SystemdHost): Promise<void> {
  await PRODUCTION_SITE.prepare(host)
  await host.mustRun(`sed -i 's|>hdfs://mycluster<|>viewfs://site<|' ${CONF}/core-site.xml`)
  if (host.name !== 'host2') return
  for (const daemon of ['namenode', 'zkfc']) {
    for (const name of NAMESERVICES) {
      await host.write(
        `/usr/lib/systemd/system/${sharedUnit(daemon, name)}.service`,
        `[Service]
User=hdfs
Environment=HADOOP_CONF_DIR=${CONF} HADOOP_IDENT_STRING=${name}
ExecStart=/usr/bin/hdfs ${daemon} -D dfs.nameservice.id=${name}
SuccessExitStatus=143
Restart=on-failure
[Install]
WantedBy=multi-user.target
`,
      )
    }
  }
  await host.mustRun('systemctl daemon-reload')
}

export class FederatedSite {
  readonly pair: JavaPair
  /** The host with a NameNode of each nameservice. */
  readonly shared: SystemdHost

  private constructor(pair: JavaPair) {
    this.pair = pair
    this.shared = pair.hosts[1]
  }

  /** Starts the site with Hadoop's own parts. Each nn1 is active. */
  static async start(deb: string): Promise<FederatedSite> {
    const hdfs = { ...PRODUCTION_SITE.hdfs, ...LOGS_KEYS }
    const pair = await JavaPair.start(deb, 'units', { ...PRODUCTION_SITE, hdfs, prepare })
    const [first, shared, third] = pair.hosts
    await pair.authority.addService(third, 'nn')
    const id = await first.mustRun("sed -n 's/^clusterID=//p' /srv/hadoop/dfs/name/current/VERSION")
    await third.mustRun(`sudo -u hdfs hdfs namenode -format -clusterId ${id}`)
    await pair.as(third, 'baton zkfc -formatZK -force')
    const image = await third.mustRun(`tar -C / -c ${LOGS_DIRECTORY.slice(1)} | base64`)
    await shared.mustRun('base64 -d | tar -C / -x', image)
    await pair.startDaemon(third, 'namenode')
    await pair.startDaemon(third, 'zkfc')
    await pair.startDaemon(shared, 'namenode-logs')
    await untilPort(third, 8030)
    await pair.untilStatus(/^logs: nn1 is active/m)
    await pair.startDaemon(shared, 'zkfc-logs')
    await pair.untilStatus(/^logs: nn1 is active\. nn2 can take over/m)
    await vi.waitFor(() => pair.as(first, 'hdfs dfs -mkdir -p hdfs://logs/logs'), SLOWLY)
    return new FederatedSite(pair)
  }

  /** Waits until a failover would work in each nameservice, and checks that none was fenced. */
  async expectHealthy(): Promise<void> {
    const { hosts } = this.pair
    await untilDone(hosts[0], 'sudo -u hdfs baton status')
    expect(await takeFenced(hosts)).toEqual([])
  }
}
