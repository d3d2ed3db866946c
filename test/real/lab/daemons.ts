/* The daemons of a site, their commands, and the data with which they start. */
import { createHash } from 'node:crypto'
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execaSync } from 'execa'
import type { ControllerKind } from '../../support/hadoop-cluster.ts'
import { cached, classesOf, javaCommand, MAIN, QUICK_JAVA } from '../../support/java.ts'
import { sshServerCommand } from '../../support/ssh-server.ts'
import { DATA_NODE_HOST } from './hosts.ts'
import type { Hosts } from './hosts.ts'
import { secret } from './secrets.ts'
import { configuration, nameNodesOf, nameservicesOf } from './site-files.ts'
import type { Site } from './site-files.ts'

export const DATA_NODES = ['dn1', 'dn2', 'dn3']
const CHEAP_JAVA = ['-Xms48m', '-Xmx256m', '-XX:CICompilerCount=1']

export interface Daemon {
  readonly name: string
  readonly host: number
  readonly command: readonly string[]
  /** The systemd unit whose environment the daemon gets. */
  readonly unit?: string
  /** True for the daemons of the operating system, which run as root at every site. */
  readonly isSystem?: boolean
}

/** Returns the command for a class of Hadoop, or for a program in `test/real/peers/java`. */
export function java(hosts: Hosts, host: number, main: string, flags: readonly string[] = []) {
  const place = `-Dhadoop.log.dir=${hosts.directory}`
  return hadoopJava(main, [...CHEAP_JAVA, place, ...flags], [configuration(hosts, host)])
}

function hadoopJava(main: string, flags: readonly string[], classPath: readonly string[]) {
  const name = main.split('.').at(-1)
  const isOurs = name === main || name === 'FormatWithFiles'
  return javaCommand('hadoop', main, {
    flags: [...QUICK_JAVA, ...flags],
    classPath: [...classPath, ...(isOurs ? [classesOf(name)] : [])],
  })
}

/** Returns the JVM flag with which servers and clients of the coordination service log in. */
export function jaasFlags({ hosts, setup }: Site, host: number): string[] {
  const file = secret(hosts, `host${host}.jaas`)
  return setup.kerberos === 'none' ? [] : [`-Djava.security.auth.login.config=${file}`]
}

/** Returns all daemons of a site. `baton` is the command that runs Baton. */
export function daemonsOf(site: Site, baton: readonly string[], controllers: ControllerKind) {
  const { hosts, setup, special } = site
  const zone = join(hosts.directory, 'zone')
  const dnsmasq = `/usr/sbin/dnsmasq -k -C /dev/null --no-resolv --no-hosts --addn-hosts=${zone}
    --local=/#/ --user=root --group=root --pid-file= --log-facility=-`.split(/\s+/)
  const kdc = ['env', '-C', secret(hosts), 'KRB5_KDC_PROFILE=kdc.conf', '/usr/sbin/krb5kdc', '-n']
  const service = (kind: string, command: readonly string[]) => (host: number, at: number) => ({
    name: `${kind}${at + 1}`,
    host,
    command,
    isSystem: true,
  })

  const servers = hosts.of('servers').flatMap((host, at): Daemon[] => {
    const file = join(configuration(hosts, host), 'zoo.cfg')
    const zk =
      setup.zookeeper === 'baton'
        ? { command: [...baton, 'server', file], unit: 'baton-server.service' }
        : { command: [...java(hosts, host, MAIN.zk, jaasFlags(site, host)), file] }
    const jn =
      setup.journal === 'baton'
        ? { command: [...baton, 'journalnode'], unit: 'baton-journalnode.service' }
        : { command: java(hosts, host, MAIN.jn) }
    return [
      { name: `zk${at + 1}`, host, ...zk },
      { name: `jn${at + 1}`, host, ...jn },
    ]
  })

  const nameNodes = nameNodesOf(site).flatMap(({ id, suffix, host }): Daemon[] => {
    const sshd = sshServerCommand(hosts.address(host), join(hosts.directory, 'key'))
    const krb5File = join(hosts.directory, `etc${host}`, 'krb5-namenode.conf')
    const flags = [`-Djava.security.krb5.conf=${krb5File}`, ...(special.javaFlags ?? [])]
    const nameNode = [
      ...java(hosts, host, special.nameNodeClass ?? MAIN.nn, flags),
      ...['-D', `dfs.ha.namenode.id=${id}`],
    ]
    const zkfc =
      controllers === 'baton'
        ? [...baton, 'zkfc']
        : java(hosts, host, MAIN.zkfc, jaasFlags(site, host))
    return [
      { name: `sshd${suffix}`, host, command: sshd, isSystem: true },
      { name: id, host, command: nameNode },
      { name: `zkfc${suffix}`, host, command: zkfc },
    ]
  })

  const dataNodes = special.simulatedDataNodes ?? [
    ...java(hosts, DATA_NODE_HOST, 'DataNodes'),
    hosts.name(DATA_NODE_HOST),
    ...DATA_NODES.map(name => join(hosts.disk(DATA_NODE_HOST), name)),
  ]
  return [
    ...hosts.of('name-servers').map(service('dns', dnsmasq)),
    ...hosts.of('kdcs').map(service('kdc', kdc)),
    ...servers,
    ...nameNodes,
    { name: 'datanodes', host: DATA_NODE_HOST, command: dataNodes },
  ] as readonly Daemon[]
}

/** Writes the zone of the name servers, and formatted directories for NameNodes and JournalNodes. */
export async function writeData(site: Site): Promise<void> {
  const { hosts } = site
  writeFileSync(join(hosts.directory, 'zone'), `${hosts.hostLines().join('\n')}\n`)
  for (const name of nameservicesOf(site)) {
    const template = formatted(site, name)
    for (const { host } of nameNodesOf(site).filter(({ nameservice }) => nameservice === name)) {
      cpSync(template, join(hosts.disk(host), 'name'), { recursive: true })
    }
    // A formatted journal is only this file.
    const version = readFileSync(join(template, 'current/VERSION'), 'utf8')
      .replace('NAME_NODE', 'JOURNAL_NODE')
      .replace(/^blockpoolID=.*\n/m, '')
    for (const host of hosts.of('servers')) {
      const current = join(hosts.disk(host), 'journal', name, 'current')
      mkdirSync(join(current, 'paxos'), { recursive: true })
      writeFileSync(join(current, 'VERSION'), version)
    }
  }
  await emptyCoordinationData(hosts)
  await hosts.giveToUser(
    ...hosts.of('all').flatMap(each => [hosts.disk(each), hosts.rootDisk(each)]),
  )
}

export async function emptyCoordinationData(hosts: Hosts): Promise<void> {
  for (const [at, host] of hosts.of('servers').entries()) {
    const data = join(hosts.disk(host), 'zookeeper')
    rmSync(data, { recursive: true, force: true })
    mkdirSync(data)
    writeFileSync(join(data, 'myid'), `${at + 1}\n`)
    await hosts.giveToUser(data)
  }
}

/** Returns a NameNode's directory as Hadoop formats it. It is kept in the user's cache. */
function formatted({ special }: Site, nameservice: string): string {
  const { formatClass, javaFlags = [] } = special
  const command = hadoopJava(formatClass ?? MAIN.nn, formatClass ? javaFlags : [], [])
  const properties = formatClass ? javaFlags.filter(flag => flag.startsWith('-D')) : []
  const inputs = [...command.slice(-2), ...properties]
  const version = createHash('sha256').update(inputs.join()).digest('hex').slice(0, 12)
  const folder = cached(`lab-${nameservice}-${version}`, aside => {
    const args = ['-D', `dfs.namenode.name.dir=file://${aside}/name`, '-format', '-clusterId', 'c1']
    const isolated = ['-nu', 'sh', '-ec', 'ip link set lo up; hostname localhost; exec "$@"', 'sh']
    execaSync('unshare', [...isolated, ...command, ...args])
  })
  return join(folder, 'name')
}
