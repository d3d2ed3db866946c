/** The production site with an Observer on its third host, and the steps that several procedures share. */
import { expect, vi } from 'vitest'
import type { SystemdHost } from '../../../systemd/host.ts'
import { CONF, JavaPair, untilPort } from '../java-pair.ts'
import { NAMENODE_UNIT } from '../operator.ts'
import { PRODUCTION_SITE, takeFenced } from '../production-site.ts'
import { keytabOf, REALM } from '../secured-site.ts'
import { backup, maintenance } from './manual-section.ts'

export const SLOWLY = { timeout: 480_000, interval: 4000 }
const RESTART = maintenance('Restart every NameNode')
const RETIRE = maintenance('Retire a daemon')
const DAILY = backup('Backup and restore')

export const ZOO_CFG = '/srv/hadoop/zoo.cfg'
export const EMPTY_SERVER =
  'systemctl stop baton-server; find /srv/hadoop/zk -mindepth 1 ! -name myid -delete'

const UNITS = {
  journalnode: 'baton-journalnode hadoop-hdfs-journalnode',
  server: 'baton-server',
  namenode: NAMENODE_UNIT,
  zkfc: 'baton-zkfc hadoop-hdfs-zkfc',
}

const OBSERVER_KEYS = {
  'dfs.ha.namenodes.mycluster': 'nn1,nn2,nn3',
  'dfs.namenode.rpc-address.mycluster.nn3': 'nn3.example.com:8020',
  'dfs.namenode.https-address.mycluster.nn3': 'nn3.example.com:9871',
  'dfs.ha.tail-edits.in-progress': 'true',
  'dfs.namenode.state.context.enabled': 'true',
  // A restarted JournalNode fetches the segments that it has missed, by default after two minutes.
  'dfs.journalnode.sync.interval': '10000',
}

/** Runs a command while hdfs has the ticket that the manual names, and confirms its question. */
export function withTicket(host: SystemdHost, command: string, service = 'nn'): Promise<string> {
  const kinit = DAILY('kinit', { KEYTAB: keytabOf(service), 'nn/': `${service}/`, REALM })
  return host.mustRun(`${kinit}; trap 'sudo -u hdfs kdestroy' EXIT; echo Y | { ${command}; }`)
}

export function untilDone(host: SystemdHost, command: string): Promise<string> {
  return vi.waitFor(() => host.mustRun(command), SLOWLY)
}

export function untilOkToStop(host: SystemdHost, parts: string): Promise<string> {
  return host.mustRun(`sudo -u hdfs baton ok-to-stop ${parts} --wait 5m`)
}

function processesOf(host: SystemdHost, parts: readonly string[]): Promise<string> {
  return host.mustRun(
    `pgrep -af '(Dproc_|bin[.]mjs.* |apache.zookeeper.)(${parts.join('|')})' || true`,
  )
}

export async function retire(host: SystemdHost, part: keyof typeof UNITS): Promise<void> {
  expect(await processesOf(host, [part])).not.toBe('')
  await host.mustRun(RETIRE('disable', { UNIT: UNITS[part] }))
}

/** Removes the adoption of retired daemons, and checks that they are off before and afterwards. */
export async function undoRetired(host: SystemdHost, parts: readonly string[]): Promise<void> {
  expect(await processesOf(host, parts)).toBe('')
  await host.mustRun(`${RETIRE('--undo', { PART: parts.join(' ') })} --yes`)
  expect(await processesOf(host, parts)).toBe('')
}

export class ObserverSite {
  readonly pair: JavaPair
  readonly deb: string
  readonly observer: SystemdHost

  private constructor(pair: JavaPair, deb: string) {
    this.pair = pair
    this.deb = deb
    this.observer = pair.hosts[2]
  }

  /** Starts the site with Hadoop's own parts. */
  static async start(deb: string): Promise<ObserverSite> {
    const hdfs = { ...PRODUCTION_SITE.hdfs, ...OBSERVER_KEYS }
    const site = new ObserverSite(
      await JavaPair.start(deb, 'units', { ...PRODUCTION_SITE, hdfs }),
      deb,
    )
    const { pair, observer } = site
    await pair.authority.addService(observer, 'nn')
    await observer.mustRun('sudo -u hdfs hdfs namenode -bootstrapStandby')
    await pair.startDaemon(observer, 'namenode')
    await site.makeObserver()
    await pair.startDaemon(observer, 'zkfc')
    await untilPort(observer, 8019)
    return site
  }

  async stateOf(host: SystemdHost): Promise<string> {
    return (await this.pair.beanOn(host, 'NameNodeStatus')).State
  }

  /** Returns the hosts of the standby and the active NameNode, in that order. */
  async roles(): Promise<SystemdHost[]> {
    const [first, second] = this.pair.hosts
    return (await this.stateOf(first)) === 'active' ? [second, first] : [first, second]
  }

  async makeObserver(): Promise<void> {
    await untilPort(this.observer, 8020)
    // Hadoop refuses while the NameNode is still starting.
    await vi.waitFor(() => withTicket(this.observer, RESTART('haadmin', { ID: 'nn3' })), SLOWLY)
  }

  async switchOver(): Promise<void> {
    await untilDone(this.pair.hosts[0], `${RESTART('switchover')} --dry-run`)
    await this.pair.hosts[0].mustRun(RESTART('switchover'))
  }

  async restartEveryNameNode({ hasObserver = true } = {}): Promise<void> {
    const [standby, active] = await this.roles()
    const restart = async (host: SystemdHost): Promise<void> => {
      await host.mustRun(`systemctl restart ${NAMENODE_UNIT}`)
      await untilPort(host, 8020)
    }
    await restart(standby)
    if (hasObserver) {
      await restart(this.observer)
      await this.makeObserver()
    }
    await this.switchOver()
    await restart(active)
  }

  /** Waits until a failover would work, and checks that no NameNode was harmed. */
  async expectHealthy(): Promise<void> {
    const { hosts } = this.pair
    await untilDone(hosts[0], 'sudo -u hdfs baton status')
    expect(await this.stateOf(this.observer)).toBe('observer')
    expect(await takeFenced(hosts)).toEqual([])
    for (const host of hosts) expect(await host.property(NAMENODE_UNIT, 'NRestarts')).toBe('0')
  }

  /** Replaces a text in the site files, by default on every host. */
  async edit(
    from: string,
    to: string,
    hosts = [...this.pair.hosts, this.pair.client],
  ): Promise<void> {
    for (const host of hosts)
      await host.mustRun(`sed -i 's|${from}|${to}|' $(grep -lF '${from}' ${CONF}/*-site.xml)`)
  }
}
