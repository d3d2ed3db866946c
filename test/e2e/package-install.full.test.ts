import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { FORMATS } from '../../packages/cli/package-formats/formats.mjs'
import { Child, run, until } from '../harness/child.ts'
import { Namespace, NETWORK } from '../harness/namespace.ts'
import { ROOT, temporaryDirectory } from '../harness/paths.ts'
import { writeSite } from '../harness/site.ts'
import { readStatefulSets } from './kubernetes.ts'
import type { Container } from './kubernetes.ts'
import { Image } from './package-image.ts'
import { Pods } from './package-pods.ts'
import { DebianRoot, mustRun, PATH } from './package-root.ts'
import { StandInSystemd } from './package-systemd.ts'

/*
 * Installs the packages as an operator would, on systems without Node and npm. Needs root, and
 * Debian's `debootstrap`, `rpm` and `gnupg`.
 */

const { path: folder, remove } = temporaryDirectory('packages')
const made = join(folder, 'made')
const keys = join(folder, 'keys')
const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
const deb = join(made, `baton-ha_${version}_amd64.deb`)
const undo: (() => unknown)[] = [remove]
afterAll(async () => {
  for (const step of undo.reverse()) await step()
})

/** Builds the packages with a new signing key. */
async function make(): Promise<void> {
  mkdirSync(keys, { mode: 0o700 })
  const env = { GNUPGHOME: keys }
  const key = ['gpg', '--batch', '--passphrase', '', '--quick-generate-key', 'builder']
  const build = [process.execPath, 'packages/cli/package-formats/build.mjs', '--out', made]
  for (const command of [key, build]) {
    const { exitCode, text } = await run(command, { cwd: ROOT, env, limitMs: 900_000 })
    expect(exitCode, text).toBe(0)
  }
}

/** The tests are skipped without root and these tools. */
const canInstall =
  process.getuid?.() === 0 &&
  ['debootstrap', 'rpm', 'gpg'].every(
    tool => existsSync(`/usr/sbin/${tool}`) || existsSync(`/usr/bin/${tool}`),
  )
const testInstall = test.runIf(canInstall)

beforeAll(async () => {
  if (canInstall) await make()
})

async function createRoot(name: string): Promise<DebianRoot> {
  const root = await DebianRoot.create(join(folder, name))
  undo.push(() => root.close())
  return root
}

/** Repackages the .deb under another version, to stand in for an older or newer release. */
async function release(other: string): Promise<string> {
  const at = join(folder, other)
  const scripts = `sed -i "s/refuse_downgrade '.*'/refuse_downgrade '${other}'/" "$0/DEBIAN/preinst"`
  const control = `sed -i 's/^Version: .*/Version: ${other}/' "$0/DEBIAN/control"`
  const script = `dpkg-deb -R "$1" "$0" && ${control} && ${scripts} && dpkg-deb -Znone -b "$0" "$0.deb"`
  expect((await run(['sh', '-c', script, at, deb])).exitCode).toBe(0)
  return `${at}.deb`
}

async function unpackTar(name: string): Promise<string> {
  const at = join(folder, name)
  mkdirSync(at)
  const file = join(made, `baton-ha-${version}-linux-amd64.tar.gz`)
  await mustRun(['tar', '-xzf', file, '--strip-components=1', '-C', at])
  return at
}

/** Builds an .rpm of the files in `tree` under another version. */
async function rpmOf(tree: string, other: string): Promise<string> {
  const work = join(folder, `rpm-${other}`)
  mkdirSync(work)
  const makeRpm = FORMATS.find(({ tool }) => tool === 'rpmbuild')?.make
  const env = { SOURCE_DATE_EPOCH: '0' }
  return makeRpm?.({ tree, work, out: work, processor: 'x64', version: other, env }) ?? ''
}

let image: Promise<Image> | undefined
const makeImage = () =>
  (image ??= Image.build(join(ROOT, 'deploy/container/Dockerfile'), made, join(folder, 'image')))

testInstall('each architecture has its packages, and their checksums are signed', async () => {
  expect(readdirSync(made).sort()).toEqual([
    'SHA256SUMS',
    'SHA256SUMS.asc',
    `baton-ha-${version}-1.aarch64.rpm`,
    `baton-ha-${version}-1.x86_64.rpm`,
    `baton-ha-${version}-linux-amd64.tar.gz`,
    `baton-ha-${version}-linux-arm64.tar.gz`,
    `baton-ha_${version}_amd64.deb`,
    `baton-ha_${version}_arm64.deb`,
  ])
  const verify = 'gpg --verify SHA256SUMS.asc SHA256SUMS && sha256sum --check SHA256SUMS'
  const checked = await run(['sh', '-c', verify], { cwd: made, env: { GNUPGHOME: keys } })
  expect(checked.exitCode, checked.text).toBe(0)
})

testInstall('a build that is interrupted leaves no package', async () => {
  const out = join(folder, 'interrupted')
  const build = new Child({
    name: 'build',
    command: [process.execPath, 'packages/cli/package-formats/build.mjs', '--out', out],
    cwd: ROOT,
    logFile: join(folder, 'interrupted.log'),
  })
  await until('it has begun', () => existsSync(join(out, '.part/x64')), { watch: [build] })
  build.signal('SIGINT')
  await build.exited
  expect(readdirSync(out)).toEqual(['.part'])
})

const UNITS = ['baton-journalnode', 'baton-server', 'baton-zkfc-nn2', 'baton-zkfc']
const services = UNITS.map(name => `${name}.service`)

testInstall('upgrading or downgrading the deb restarts services without a failover', async () => {
  const root = await createRoot('debian')
  const systemd = new StandInSystemd(root, folder)
  undo.push(() => systemd.close())
  const install = async (file: string) => {
    const { exitCode, text } = await run(['cp', file, root.file('/tmp/baton.deb')])
    expect(exitCode, text).toBe(0)
    return root.run('dpkg -i /tmp/baton.deb')
  }
  const installed = await install(deb)
  expect(installed.exitCode, installed.text).toBe(0)
  expect(systemd.running).toEqual([])
  expect((await root.run('command -v node')).exitCode).not.toBe(0)
  // The native Kerberos binding loads, and reports that the system's library is missing.
  const secure = `baton haadmin -D hadoop.security.authentication=kerberos -D dfs.nameservices=ns \
    -D dfs.ha.namenodes.ns=nn1 -D dfs.namenode.rpc-address.ns.nn1=127.0.0.1:1 -getServiceState nn1`
  expect((await root.run(secure, 'nobody')).text).toContain('install libgssapi-krb5-2')

  // Runs two NameNodes and their controllers on one host, with the shipped files as far as
  // possible.
  const journal = 'qjournal://127.0.0.1:8485/mycluster'
  writeSite(root.file('/etc/hadoop/conf'), {
    core: {},
    hdfs: {
      'dfs.namenode.shared.edits.dir': journal,
      'dfs.journalnode.edits.dir': '/var/lib/hadoop-hdfs/journal',
      'dfs.ha.fencing.methods': 'shell(/bin/false)',
      // A controller finds its NameNode's process by the port.
      'dfs.namenode.rpc-address.mycluster.nn2': 'nn2.example.com:8021',
      'dfs.namenode.name.dir.mycluster.nn1': 'file:///var/lib/hadoop-hdfs/nn1',
      'dfs.namenode.name.dir.mycluster.nn2': 'file:///var/lib/hadoop-hdfs/nn2',
    },
  })
  const hosts = ['localhost', 'zk1.example.com', 'nn1.example.com', 'nn2.example.com']
  root.write('/etc/hosts', hosts.map((name, at) => `127.0.0.${at + 1} ${name}\n`).join(''))
  const alone = readFileSync(join(ROOT, 'deploy/zoo.cfg'), 'utf8')
  root.write('/etc/baton/zoo.cfg', alone)
  const unit = readFileSync(root.file('/usr/lib/systemd/system/baton-zkfc.service'), 'utf8')
  const own = (id: string, state: string) =>
    unit.replace(/^(ExecStart=.*)baton-zkfc$/m, `$1${state} -D dfs.ha.namenode.id=${id}`)
  root.write('/etc/systemd/system/baton-zkfc.service', own('nn1', 'baton-zkfc'))
  const second = own('nn2', 'baton-zkfc-nn2').replace('=baton-zkfc\n', '=baton-zkfc-nn2\n')
  root.write('/etc/systemd/system/baton-zkfc-nn2.service', second)
  expect(await root.run('install -d -o hdfs -g hadoop /var/lib/hadoop-hdfs')).toMatchObject({
    exitCode: 0,
  })

  await systemd.start('baton-server.service')
  await systemd.start('baton-journalnode.service')
  const baton = (command: string) =>
    root.run(`HADOOP_CONF_DIR=/etc/hadoop/conf baton ${command}`, 'hdfs')
  const succeeds = (command: string) =>
    until(command, async () => (await baton(command)).exitCode === 0, { everyMs: 500 })
  await succeeds('zkfc -D dfs.ha.namenode.id=nn1 -formatZK -nonInteractive')
  await succeeds('reference-namenode --conf /etc/hadoop/conf --id nn1 --format')
  // The unit of a NameNode may or may not say Group=hadoop. The lease has to work with both.
  for (const id of ['nn1', 'nn2']) {
    const command = ['baton', 'reference-namenode', '--conf', '/etc/hadoop/conf', '--id', id]
    const nameNode = new Child({
      name: id,
      command: root.inside(command, { user: id === 'nn1' ? 'hdfs' : 'hdfs:hadoop' }),
      logFile: join(folder, `${id}.log`),
    })
    undo.push(() => nameNode.kill())
  }
  const states = async () => (await baton('haadmin -getAllServiceState')).stdout.replace(/ +/g, ' ')
  await systemd.start('baton-zkfc.service')
  await until('nn1 is active', async () => /nn1\S* active/.test(await states()))
  await systemd.start('baton-zkfc-nn2.service')
  await until('nn2 is standby', async () => /nn2\S* standby/.test(await states()))

  const hasLease = async () => {
    const { text } = await baton('status')
    return text.includes('nn2 takes over in about') && !text.includes('cannot freeze')
  }
  await until('the lease works', hasLease, { everyMs: 500 })

  const lock = async () => {
    const get =
      'zkcli -server zk1.example.com:2181 stat /hadoop-ha/mycluster/ActiveStandbyElectorLock'
    return /cZxid = \S+/.exec((await baton(get)).text)?.[0]
  }
  const held = await lock()
  expect(held).toBeDefined()

  /**
   * Installs a package, and checks that all services restart and that nn1's controller keeps its
   * lock.
   */
  const keepsRoles = async (file: string) => {
    const pids = services.map(name => systemd.pid(name))
    const { exitCode, text } = await install(file)
    expect(exitCode, text).toBe(0)
    const restarted = () => services.every((name, at) => ![0, pids[at]].includes(systemd.pid(name)))
    await until('all run again', restarted)
    await until('the controllers are back', async () => (await baton('status')).exitCode === 0, {
      everyMs: 500,
    })
    expect(await lock()).toBe(held)
    expect(await states()).toMatch(/nn1\S* active/)
  }
  // With the account that Bigtop's packages create, the NameNodes run with a group that is not the
  // account's primary group.
  await root.run(
    'sed -i -E "/^hdfs:/s/:[0-9]+::/:$(getent group hdfs | cut -d: -f3)::/" /etc/passwd',
  )
  expect((await root.run('id -gn hdfs')).stdout.trim()).toBe('hdfs')
  await keepsRoles(await release('99.0.0'))
  await until(
    'the lease works after the upgrade',
    async () => (await baton('status')).text.includes('nn2 takes over in about'),
    { everyMs: 500 },
  )
  systemd.knowsRestartKillSignal = false
  await keepsRoles(deb)

  const refused = await install(await release('0.1.0'))
  expect(refused.exitCode).toBe(1)
  expect(refused.text).toContain('writes data that 0.1.0 cannot read. Nothing was changed')
  expect((await root.run('dpkg -s baton-ha')).stdout).toContain(`\nVersion: ${version}\n`)
  expect(systemd.running).toEqual(services)

  const removed = await root.run('dpkg -r baton-ha')
  expect(removed.exitCode, removed.text).toBe(0)
  expect(systemd.running).toEqual([])
  expect(readdirSync(root.file('/var/lib/baton-server'))).toContain('version-2')
  const purged = await root.run('dpkg -P baton-ha')
  expect(purged.text).toContain(
    'deleting /var/lib/baton-server: the data of the coordination server',
  )
  expect(readdirSync(root.file('/var/lib'))).not.toContain('baton-server')
  expect(readdirSync(root.file('/var/lib/hadoop-hdfs'))).toContain('journal')
})

testInstall(
  'the rpm runs the demo as an ordinary user, names leftovers that override it, and upgrades',
  async () => {
    const root = await createRoot('rpm')
    root.write('/etc/systemd/system/baton-console.service', '[Service]\nExecStart=/bin/true\n')
    root.write('/usr/local/bin/baton', '#!/bin/sh\n', 0o755)
    root.write('/usr/lib/node_modules/baton-ha/package.json', '{}')
    const file = join(made, `baton-ha-${version}-1.x86_64.rpm`)
    // `--nodeps` is needed, because rpm's database does not know Debian's libraries.
    const rpm = (...args: string[]) => run(['rpm', '--root', root.path, '--nodeps', ...args])
    const installed = await rpm('-i', file)
    expect(installed.exitCode, installed.text).toBe(0)
    expect(installed.text).toContain('/etc/systemd/system/baton-console.service is used instead')
    expect(installed.text).toContain('/usr/local/bin/baton is used instead')
    expect(installed.text).toContain('/usr/lib/node_modules/baton-ha is not used any more')

    const demo = await root.run('/usr/bin/baton demo --json', 'nobody')
    expect(demo.exitCode, demo.text).toBe(0)

    await run(['rm', root.file('/usr/local/bin/baton')])
    const systemd = new StandInSystemd(root, folder)
    undo.push(() => systemd.close())
    root.write('/etc/baton/zoo.cfg', 'dataDir=/var/lib/baton-server\nclientPort=2181\n')
    const server = 'baton-server.service'
    await systemd.start(server)
    const answers = async () => (await root.run('baton zkcli ls /')).exitCode === 0
    await until('the server answers', answers, { everyMs: 500 })
    const former = systemd.pid(server)
    const tree = await unpackTar('rpm-tree')
    const installedRelease = async () =>
      (await run(['rpm', '--root', root.path, '-q', 'baton-ha'])).stdout
    const upgraded = await rpm('-U', await rpmOf(tree, '99.0.0'))
    expect(upgraded.exitCode, upgraded.text).toBe(0)
    await until('it was restarted', () => ![0, former].includes(systemd.pid(server)))
    await until('the new one answers', answers, { everyMs: 500 })
    expect(await installedRelease()).toBe('baton-ha-99.0.0-1.x86_64\n')

    // This package is never unpacked, so Node can be left out to save time.
    rmSync(join(tree, 'lib/baton-ha/node'), { recursive: true })
    const refused = await rpm('-U', '--oldpackage', await rpmOf(tree, '0.1.0'))
    expect(refused.exitCode).not.toBe(0)
    expect(refused.text).toContain('writes data that 0.1.0 cannot read. Nothing was changed')
    expect(await installedRelease()).toBe('baton-ha-99.0.0-1.x86_64\n')

    expect(await rpm('-e', 'baton-ha')).toMatchObject({ exitCode: 0 })
    expect(systemd.running).toEqual([])
    expect(readdirSync(root.file('/var/lib'))).toContain('baton-server')
  },
)

testInstall(
  'the tar.gz runs wherever it is unpacked, and reports a system that is too old',
  async () => {
    const at = await unpackTar('unpacked')
    const command = [join(at, 'bin/baton'), '--version']
    expect(await run(command)).toMatchObject({ exitCode: 0, stderr: '' })
    writeFileSync(join(folder, 'getconf'), '#!/bin/sh\necho glibc 2.17\n', { mode: 0o755 })
    const env = { PATH: `${folder}:${process.env['PATH']}` }
    const { exitCode, text } = await run(command, { env })
    expect([exitCode, text.split('\n').length]).toEqual([1, 2])
    expect(text).toContain('this system is too old: it has glibc 2.17')
  },
)

testInstall('the image runs a coordination server by default', async () => {
  const image = await makeImage()
  const node = await Namespace.create(NETWORK, 'ip link set lo up')
  undo.push(() => node.close())
  const inside = (command: readonly string[]) => {
    const enter = ['chroot', `--userspec=${image.user}`, image.root, '/usr/bin/env', '-i']
    return node.command([...enter, `PATH=${PATH}`, ...command])
  }
  const isHealthy = async () => (await run(inside(['sh', '-c', image.healthCheck]))).exitCode === 0
  expect(await isHealthy()).toBe(false)
  const server = new Child({
    name: 'container',
    command: inside([...image.entryPoint, ...image.defaultArguments]),
    logFile: join(folder, 'container.log'),
  })
  await until('the health check succeeds', isHealthy, { everyMs: 500, watch: [server] })
  expect(await server.stop(), server.log).toBe(0)
})

testInstall(
  'the manifests run a cluster that survives a killed NameNode and replaced pods',
  async () => {
    const standIn = (pod: string, { name }: Container) => {
      const conf = '/opt/hadoop/etc/hadoop'
      const nameNode = ['baton', 'reference-namenode', '--conf', conf, '--id', pod]
      if (name === 'namenode') return nameNode
      return pod === 'namenode-0' ? [...nameNode, '--format'] : undefined
    }
    const pods = await Pods.create({
      image: await makeImage(),
      folder: join(folder, 'pods'),
      standIn,
    })
    undo.push(() => pods.close())
    await pods.start(readStatefulSets())
    const status = async () =>
      (await pods.pod('namenode-0').exec('controller', ['baton', 'status'])).text
    const patience = { timeout: 300_000, interval: 1000 }
    await expect.poll(() => pods.notReady(), patience).toEqual([])
    // The controller's lease covers the failover, because there is no fencing method.
    await expect.poll(status, patience).toMatch(/namenode-\d takes over in/)

    // Either NameNode can win the first election.
    const [first, second] = (await status()).includes('namenode-0 is active')
      ? ['namenode-0', 'namenode-1']
      : ['namenode-1', 'namenode-0']
    pods.pod(first).signal('namenode', 'SIGKILL')
    await expect.poll(status, patience).toContain(`${second} is active. ${first} can take over`)
    for (const name of ['baton-server-3', 'baton-journalnode-0']) await pods.replace(name)
    await expect.poll(() => pods.notReady(), patience).toEqual([])
    await expect.poll(status, patience).toContain(`${first} takes over in`)
  },
)
