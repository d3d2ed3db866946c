import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { mustRun } from '../support/child.ts'
import { temporaryDirectory } from '../support/paths.ts'
import { canBoot } from './systemd/host.ts'
import { journal, untilLogged } from './systemd/journal.ts'
import { buildDeb, debOfCommit, OLDER_COMMIT } from './systemd/packages.ts'
import { untilLease } from './systemd/status.ts'
import {
  bootHost,
  bootWithDeb,
  configureHadoop,
  expectRestart,
  installDeb,
  LONG_SESSION,
  startCluster,
} from './package-host.ts'

/*
 * Starts the units of the .deb without the other hosts, and restarts those of an older package.
 * Needs root, and Debian's `debootstrap` and `systemd-container`.
 */

const { path: folder, remove } = temporaryDirectory('package-starts')
afterAll(() => remove())
let deb = ''

describe.runIf(canBoot)('the .deb under systemd', () => {
  beforeAll(async () => {
    deb = await buildDeb(join(folder, 'made'))
  })

  test('a start ends when the daemon is ready or has failed, and never waits for other hosts', async () => {
    const host = await bootWithDeb(deb)
    await configureHadoop(host, { core: { 'ha.zookeeper.session-timeout.ms': '2000' } })
    expect((await host.run('systemctl start baton-server')).exitCode).not.toBe(0)
    // A process that exits at once may be gone before journald has found its unit.
    const errors = () => host.mustRun('journalctl --identifier=baton-server --priority=err')
    await expect.poll(errors).toContain('/var/lib/baton-server/myid')

    // The server is one of three, so it has no quorum.
    await host.mustRun('echo 1 >/var/lib/baton-server/myid')
    const pages = {
      'baton-server': '8080/commands',
      'baton-journalnode': '8480/jmx',
      'baton-console': '8490/',
    }
    for (const [unit, page] of Object.entries(pages)) {
      await host.mustRun(`systemctl restart ${unit}; curl -fsS http://127.0.0.1:${page}`)
      await host.mustRun(`ls /run/${unit}.service/ready`)
    }

    // Without the coordination service, the start of a controller fails, and systemd repeats it.
    expect((await host.run('systemctl start baton-zkfc')).exitCode).not.toBe(0)
    await expect.poll(() => host.property('baton-zkfc', 'NRestarts')).not.toBe('0')

    // An unattended controller waits for the coordination service, but its start does not.
    await configureHadoop(host, { hdfs: { 'baton.zkfc.unattended': 'true' } })
    await host.mustRun('systemctl restart baton-zkfc')
    expect(await host.property('baton-zkfc', 'SubState')).toBe('running')
    const warnings = () => host.mustRun('journalctl --identifier=baton-zkfc --priority=warning')
    await expect.poll(warnings).toContain('not ready after 30 s')

    // Each line has the name of its daemon, and a JSON line has the priority of its level.
    await untilLogged(host, 'baton-server', '"level":"warn"')
    expect(await untilLogged(host, 'baton-console', 'http://')).toMatchObject({ PRIORITY: '6' })
    const priorities = { error: '3', warn: '4', info: '6' }
    for (const unit of [...Object.keys(pages), 'baton-zkfc']) {
      for (const { SYSLOG_IDENTIFIER, PRIORITY, MESSAGE } of await journal(host, unit)) {
        expect(SYSLOG_IDENTIFIER).toBe(unit)
        if (!MESSAGE.includes('"level"')) continue
        const { level } = JSON.parse(MESSAGE) as { level: keyof typeof priorities }
        expect(PRIORITY, MESSAGE).toBe(priorities[level])
      }
    }

    // The log in a file has no priorities.
    const toFile = '[Service]\nStandardError=append:/var/log/baton/server.log\n'
    await host.write('/etc/systemd/system/baton-server.service.d/log.conf', toFile)
    await host.mustRun('systemctl daemon-reload; systemctl restart baton-server')
    await expect.poll(() => host.mustRun('cat /var/log/baton/server.log')).toMatch(/^\{"level"/)
  })

  test('an upgrade and a downgrade restart the daemons without a failover', async () => {
    const older = await debOfCommit(OLDER_COMMIT)
    const host = await bootHost()
    await installDeb(host, older)
    await configureHadoop(host, { core: LONG_SESSION })
    // The older controller runs with the group hadoop, which is not the primary group of the
    // account hdfs that the older package creates. The lease must still work after the upgrade.
    await startCluster(host, 'Group=hadoop')
    await expectRestart(host, () => installDeb(host, deb))
    await host.mustRun('ls /run/baton-zkfc.service/ready')
    await expectRestart(host, () => installDeb(host, older))

    // systemd before version 244 does not know RestartKillSignal.
    const hide = `#!/bin/sh\n[ "$1" = show ] || exec /usr/bin/systemctl "$@"
/usr/bin/systemctl "$@" | grep -v ^RestartKillSignal=\n`
    await host.write('/usr/local/bin/systemctl', hide, 0o755)
    await expectRestart(host, () => installDeb(host, deb))
    expect(await host.property('baton-zkfc', 'NRestarts')).not.toBe('0')

    // This package of 0.1.0 is never unpacked, so it needs no files.
    const tooOld = `mkdir "$0"; dpkg-deb --control "$1" "$0/DEBIAN"; cd "$0/DEBIAN"; rm conffiles
      sed -i "s/^Version: .*/Version: 0.1.0/; s/refuse_downgrade '.*'/refuse_downgrade 0.1.0/" *
      dpkg-deb --build "$0"`
    await mustRun(['sh', '-ec', tooOld, join(folder, 'too-old'), deb])
    await expect(installDeb(host, join(folder, 'too-old.deb'))).rejects.toThrow(
      'writes data that 0.1.0 cannot read. Nothing was changed',
    )
    expect(await untilLease(host)).toBe('nn1')
  })
})
