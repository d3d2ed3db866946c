import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { mustRun, run } from '../support/child.ts'
import { ROOT, temporaryDirectory } from '../support/paths.ts'
import { BUILD_PACKAGES } from './systemd/packages.ts'

/* Builds all packages of a release with a new signing key. Needs Debian's `rpm` and `gnupg`. */

const { path: folder, remove } = temporaryDirectory('package-release')
afterAll(() => remove())
const made = join(folder, 'made')
const keys = join(folder, 'keys')
const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
const deb = join(made, `baton-ha_${version}_amd64.deb`)
const rpm = join(made, `baton-ha-${version}-1.x86_64.rpm`)
const MAINTAINER = 'Operations <operations@example.com>'
const canBuild = ['dpkg-deb', 'rpmbuild', 'gpg'].every(tool => existsSync(`/usr/bin/${tool}`))

describe.runIf(canBuild)('in a release', () => {
  beforeAll(async () => {
    mkdirSync(keys, { mode: 0o700 })
    const env = { GNUPGHOME: keys }
    const key = ['gpg', '--batch', '--passphrase', '', '--quick-generate-key', 'builder']
    const build = [...BUILD_PACKAGES, '--out', made, '--maintainer', MAINTAINER]
    for (const command of [key, build]) {
      const { exitCode, text } = await run(command, { cwd: ROOT, env, limitMs: 900_000 })
      expect(exitCode, text).toBe(0)
    }
  })

  test('each architecture has its packages, and their checksums are signed', async () => {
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

  test('the packages name the maintainer that their builder has set', async () => {
    expect(await mustRun(['dpkg-deb', '--field', deb, 'Maintainer'])).toBe(`${MAINTAINER}\n`)
    expect(await mustRun(['rpm', '-qp', '--queryformat=%{PACKAGER}', rpm])).toBe(MAINTAINER)
  })
})
