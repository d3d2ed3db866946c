import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { run, until } from '../../../support/child.ts'
import type { Teardown } from '../../../support/child.ts'
import { fourLetterWord } from '../../../support/four-letter-word.ts'
import { jarsOf, javaCommand, QUICK_JAVA } from '../../../support/java.ts'
import { NamespaceFabric } from '../../../support/namespace-fabric.ts'
import { BATON, ROOT, temporaryDirectory } from '../../../support/paths.ts'
import { TestHost } from './test-host.ts'

export const NUMBERS = [1, 2, 3]
const QUORUM_PEER = 'org.apache.zookeeper.server.quorum.QuorumPeerMain'
const FLAGS = ['-Xmx192m', ...QUICK_JAVA]

export interface JavaHosts {
  readonly hosts: readonly TestHost[]
  readonly fabric: NamespaceFabric
  /** A folder that the hosts share with the tests. */
  readonly folder: string
  /** The package that the playbooks install. */
  readonly packageFile: string
}

/** Starts three hosts, `host1` to `host3`, and waits until Apache ZooKeeper serves on each. */
export async function startJavaHosts(teardown: Teardown): Promise<JavaHosts> {
  const { path: folder, remove } = temporaryDirectory('ansible')
  teardown.add(remove)
  const fabric = await NamespaceFabric.create(NUMBERS.length)
  teardown.add(() => fabric.close())
  const names = NUMBERS.map(number => `${fabric.clientAddress(number).host} host${number}`)
  const create = async (number: number): Promise<TestHost> => {
    const place = { name: `host${number}`, number, fabric, folder, shared: tmpdir(), names }
    const { host, namespace } = await TestHost.create(place)
    teardown.add(() => namespace.close())
    for (const path of [ROOT, folder, jarsOf('zookeeper')]) await host.open(path)
    await startZooKeeper(host, number)
    return host
  }
  const hosts = await Promise.all(NUMBERS.map(create))
  await until('all coordination servers serve', async () => {
    const ask = (number: number) => fourLetterWord(fabric.clientAddress(number), 'srvr')
    const answers = await Promise.all(NUMBERS.map(ask))
    return answers.every(answer => answer.includes('Mode: '))
  })
  return { hosts, fabric, folder, packageFile: await makePackage(folder) }
}

/** Installs and starts ZooKeeper with the unit name and paths that distributions use. */
async function startZooKeeper(host: TestHost, number: number): Promise<void> {
  const zooCfg = [
    'tickTime=2000',
    'initLimit=10',
    'syncLimit=5',
    'dataDir=/var/lib/zookeeper',
    'clientPort=2181',
    'admin.enableServer=false',
    ...NUMBERS.map(each => `server.${each}=host${each}:2888:3888`),
  ]
  await host.write('/etc/zookeeper/conf/zoo.cfg', `${zooCfg.join('\n')}\n`)
  await host.mustRun(`useradd --system --user-group zookeeper
install -d -o zookeeper -g zookeeper /var/lib/zookeeper
echo ${number} >/var/lib/zookeeper/myid`)
  const command = javaCommand('zookeeper', QUORUM_PEER, { flags: FLAGS })
  await startUnit(host, 'zookeeper', 'zookeeper', [...command, '/etc/zookeeper/conf/zoo.cfg'])
}

/** Writes a systemd unit, and enables and starts it. */
export async function startUnit(
  host: TestHost,
  unit: string,
  user: string,
  command: readonly string[],
): Promise<void> {
  const lines = ['[Service]', `User=${user}`, `Group=${user}`, `ExecStart=${command.join(' ')}`]
  await host.write(`/usr/lib/systemd/system/${unit}.service`, `${lines.join('\n')}\n`)
  await host.mustRun(`systemctl enable ${unit}; systemctl start ${unit}`)
}

/**
 * Builds a Baton package for the playbooks to install. It has the layout of the released .tar.gz,
 * but runs the program of this checkout with the Node.js that runs the tests.
 */
export async function makePackage(folder: string): Promise<string> {
  const tree = join(folder, 'package/baton-ha')
  const program = join(tree, 'lib/baton-ha')
  mkdirSync(join(program, 'bin'), { recursive: true })
  mkdirSync(join(tree, 'bin'))
  const script = `#!/bin/sh\nexec ${BATON.map(word => `'${word}'`).join(' ')} "$@"\n`
  for (const path of [join(program, 'bin/baton'), join(tree, 'bin/baton')]) {
    writeFileSync(path, script, { mode: 0o755 })
  }
  cpSync(join(ROOT, 'deploy'), join(program, 'deploy'), { recursive: true })
  cpSync(join(ROOT, 'deploy/systemd'), join(tree, 'lib/systemd/system'), { recursive: true })
  cpSync(join(ROOT, 'packages/cli/package-formats/setup.sh'), join(program, 'setup.sh'))
  const file = join(folder, 'baton-ha.tar.gz')
  const tar = ['tar', '-C', join(folder, 'package'), '-czf', file, 'baton-ha']
  const { exitCode, text } = await run(tar)
  if (exitCode !== 0) throw new Error(text)
  return file
}
