import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { DEFAULT_MAINTAINER, FORMATS } from '../../packages/cli/package-formats/formats.mjs'
import { Child, mustRun, run, until } from '../support/child.ts'
import { PATH } from './debian.ts'
import { Namespace, NETWORK } from '../support/namespace.ts'
import { ROOT, temporaryDirectory } from '../support/paths.ts'
import { canBoot } from './systemd/host.ts'
import { BUILD_PACKAGES, buildDeb } from './systemd/packages.ts'
import { bootHost, expectGuardedRemoval, runningUnits, upload } from './package-host.ts'
import { Image } from './package-image.ts'

/*
 * Installs the packages as an operator would, on systems without Node and npm. Needs root, and
 * Debian's `debootstrap`, `systemd-container` and `rpm`. The tests of the .deb under systemd
 * are in package-systemd.full.test.ts.
 */

const { path: folder, remove } = temporaryDirectory('packages')
const made = join(folder, 'made')
const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
const rpm = join(made, `baton-ha-${version}-1.x86_64.rpm`)
const undo: (() => unknown)[] = [remove]
afterAll(async () => {
  for (const step of undo.reverse()) await step()
})

/** The tests are skipped without root and these tools. */
const canInstall =
  process.getuid?.() === 0 &&
  ['debootstrap', 'rpm'].every(
    tool => existsSync(`/usr/sbin/${tool}`) || existsSync(`/usr/bin/${tool}`),
  )
const testInstall = test.runIf(canInstall)

beforeAll(async () => {
  if (!canInstall) return
  const only = ['--processor', 'x64', '--format', 'rpm', '--format', 'tar.gz']
  await mustRun([...BUILD_PACKAGES, ...only, '--out', made])
})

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
  const env = { SOURCE_DATE_EPOCH: '0' }
  return FORMATS.rpm.make({
    tree,
    work,
    out: work,
    processor: 'x64',
    version: other,
    maintainer: DEFAULT_MAINTAINER,
    env,
  })
}

let builtRpm: Promise<string> | undefined
const newerRpm = () => (builtRpm ??= unpackTar('newer-tree').then(tree => rpmOf(tree, '99.0.0')))

test.runIf(canInstall && canBoot)(
  'the rpm runs the demo as an ordinary user, names leftovers that override it, and upgrades',
  async () => {
    const host = await bootHost()
    await host.write('/etc/systemd/system/baton-console.service', '[Service]\nExecStart=true\n')
    await host.write('/usr/local/bin/baton', '#!/bin/sh\n', 0o755)
    await host.write('/usr/lib/node_modules/baton-ha/package.json', '{}')
    // `--nodeps` is needed, because rpm's database does not know Debian's libraries.
    const install = async (file: string) =>
      host.mustRun(`rpm --upgrade --oldpackage --nodeps ${await upload(host, file)}`)
    const printed = await install(rpm)
    expect(printed).toContain('/etc/systemd/system/baton-console.service is used instead')
    expect(printed).toContain('/usr/local/bin/baton is used instead')
    expect(printed).toContain('/usr/lib/node_modules/baton-ha is not used any more')
    await host.mustRun('rm /usr/local/bin/baton; runuser -u nobody -- baton demo --json')
    const files = '/etc/baton/zoo.cfg /etc/needrestart/conf.d/baton-ha.conf'
    await host.mustRun(`rm ${files}; umask 077; /usr/lib/baton-ha/setup.sh`)
    await host.mustRun(`runuser -u baton -- cat ${files}`)

    await host.write('/etc/baton/zoo.cfg', 'dataDir=/var/lib/baton-server\nclientPort=2181\n')
    await host.mustRun('systemctl start baton-server; baton zkcli create /kept')
    const former = await host.property('baton-server', 'MainPID')
    await install(await newerRpm())
    expect(await host.property('baton-server', 'MainPID')).not.toBe(former)
    await host.mustRun('baton zkcli stat /kept')

    const tree = await unpackTar('older-tree')
    // This package is never unpacked, so Node can be left out to save time.
    rmSync(join(tree, 'lib/baton-ha/node'), { recursive: true })
    await expect(install(await rpmOf(tree, '0.1.0'))).rejects.toThrow(
      'writes data that 0.1.0 cannot read. Nothing was changed',
    )
    expect(await host.mustRun('rpm -q baton-ha')).toBe('baton-ha-99.0.0-1.x86_64')

    await host.mustRun('rpm --erase baton-ha; ls /var/lib/baton-server/version-2')
    expect(await runningUnits(host)).toEqual([])
  },
)

test.runIf(canInstall && canBoot)(
  'an adopted host refuses the removal of the rpm, but no other version of it',
  async () => {
    const host = await bootHost()
    const newer = await upload(host, await newerRpm())
    const current = await upload(host, rpm)
    await host.mustRun(`rpm --install --nodeps ${current}`)
    const installs = [
      `--upgrade ${newer}`,
      `--upgrade --oldpackage ${current}`,
      `--reinstall ${current}`,
    ]
    await expectGuardedRemoval(host, {
      installs: installs.map(options => `rpm --nodeps ${options}`),
      remove: 'rpm --erase baton-ha',
    })
  },
)

testInstall(
  'the tar.gz runs wherever it is unpacked, and reports a system that is too old',
  async () => {
    const at = await unpackTar('unpacked')
    const unit = readFileSync(join(at, 'lib/systemd/system/baton-zkfc.service'), 'utf8')
    const [, manual = 'none'] = /^Documentation=file:\/usr\/local\/(.+)/m.exec(unit) ?? []
    expect(existsSync(join(at, manual)), manual).toBe(true)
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
  const dockerfile = join(ROOT, 'deploy/container/Dockerfile')
  const deb = await buildDeb(join(folder, 'deb'))
  const image = await Image.build(dockerfile, dirname(deb), join(folder, 'image'))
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
