import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { Child, run, until } from '../support/child.ts'
import { ROOT, temporaryDirectory } from '../support/paths.ts'
import { expectInstalledManual } from './installed-manual.ts'
import { BUILD_PACKAGES } from './systemd/packages.ts'

const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
const { path: folder, remove } = temporaryDirectory('package-build')
afterAll(() => remove())

const testBuild = test.runIf(['dpkg-deb', 'rpmbuild'].every(tool => existsSync(`/usr/bin/${tool}`)))

testBuild('a build that is interrupted leaves no package', async () => {
  const out = join(folder, 'interrupted')
  const build = new Child({
    name: 'build',
    command: [...BUILD_PACKAGES, '--out', out],
    cwd: ROOT,
    logFile: join(folder, 'interrupted.log'),
  })
  await until('it has begun', () => existsSync(join(out, '.part/x64')), { watch: [build] })
  build.signal('SIGINT')
  await build.exited
  expect(readdirSync(out)).toEqual(['.part'])
})

testBuild('one format builds without the tools for the others, and has the manual', async () => {
  const tools = join(folder, 'tools')
  mkdirSync(tools)
  writeFileSync(join(tools, 'rpmbuild'), '#!/bin/sh\nexit 127\n', { mode: 0o755 })
  const env = { PATH: `${tools}:${process.env['PATH']}` }
  const build = [...BUILD_PACKAGES, '--out', join(folder, 'only-deb'), '--processor', 'x64']
  const refused = await run(build, { env })
  expect([refused.exitCode, refused.text]).toEqual([1, expect.stringContaining('--format')])
  const built = await run([...build, '--format', 'deb'], { env, limitMs: 600_000 })
  expect(built.exitCode, built.text).toBe(0)
  expect(readdirSync(join(folder, 'only-deb'))).toContain(`baton-ha_${version}_amd64.deb`)

  const unpacked = join(folder, 'unpacked')
  await run(['dpkg-deb', '-x', join(folder, `only-deb/baton-ha_${version}_amd64.deb`), unpacked])
  expectInstalledManual(join(unpacked, 'usr/lib/baton-ha'))
})
