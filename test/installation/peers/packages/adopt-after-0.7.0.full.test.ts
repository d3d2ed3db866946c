/** Release 0.7.0 has blocked the old services, and has run fencing scripts in a sandbox. */
import { expect, onTestFinished, test } from 'vitest'
import { temporaryDirectory } from '../../../support/paths.ts'
import { canBoot, type SystemdHost } from '../../systemd/host.ts'
import { buildDeb, debOfCommit } from '../../systemd/packages.ts'
import { activeOf, eachHost, JavaPair } from './java-pair.ts'
import { installEverywhere, rolesOf, servedCopies, unpackEverywhere } from './pair-upgrade.ts'

const RELEASE_070 = '03b11957'

/** Runs a command with the account and the mounts that a fencing script has. */
function asScript(host: SystemdHost, command: string) {
  return host.run(
    `nsenter -m -t "$(systemctl show --value -p MainPID baton-zkfc)" runuser -u hdfs -- ${command}`,
  )
}

const ZKCLI = 'baton zkcli -server localhost:2181'

test.runIf(canBoot)(
  'hosts that release 0.7.0 has adopted are upgraded, updated and downgraded without a failover, and return to Java',
  async () => {
    const made = temporaryDirectory('deb')
    onTestFinished(() => made.remove())
    const [old, deb] = await Promise.all([debOfCommit(RELEASE_070), buildDeb(made.path)])
    const pair = await JavaPair.start(old, 'units')
    const [first, second, third] = pair.hosts
    // Release 0.7.0 lacks `ok-to-stop`.
    const newBaton = await unpackEverywhere(pair, deb)
    const before = await Promise.all([pair.daemons(), pair.files()])
    await second.mustRun('install -d -o hdfs /usr/local/fence; touch /tmp/shared')
    const script = "sh -c 'test -e /tmp/shared && touch /usr/local/fence/log'"

    await pair.whileWriting('/files', async () => {
      await eachHost(pair, 0)
      const active = await activeOf(pair)
      const roles = await rolesOf(pair)
      await installEverywhere(pair, deb, newBaton)
      expect(await rolesOf(pair)).toEqual(roles)
      const adopted = await pair.daemons()
      expect((await asScript(second, script)).exitCode).toBe(1)

      // The third host stays outdated until its undo.
      for (const host of [first, second]) {
        expect(await host.mustRun('baton adopt')).toMatch(/zkfc is outdated[^]*baton adopt all/)
        await host.mustRun('baton adopt all --yes')
        expect(await host.mustRun('baton adopt')).not.toContain('outdated')
      }
      expect([await activeOf(pair), await pair.daemons()]).toEqual([active, adopted])
      expect((await asScript(second, script)).exitCode).toBe(0)
      await second.mustRun('systemctl stop hadoop-hdfs-journalnode')
      expect(await second.property('baton-journalnode', 'ActiveState')).toBe('inactive')
      await second.mustRun('systemctl start hadoop-hdfs-journalnode')
      expect(await pair.daemons()).toEqual(adopted)
      await pair.as(first, 'hdfs dfsadmin -rollEdits')
      expect(await third.mustRun('baton adopt')).toContain('journalnode is outdated')
      expect(await rolesOf(pair)).toEqual(roles)

      await first.mustRun(`${ZKCLI} create /kept data`)
      const copies = await servedCopies(pair)
      expect(copies.length).toBeGreaterThan(3)
      expect(copies.filter(copy => 'problem' in copy)).toEqual([])
      await installEverywhere(pair, old)
      for (const host of pair.hosts) expect(await host.mustRun(`${ZKCLI} get /kept`)).toBe('data')
      expect(await servedCopies(pair)).toEqual(expect.arrayContaining(copies))
      expect(await rolesOf(pair)).toEqual(roles)

      // Release 0.7.0 cannot undo an updated adoption, and says which release can.
      await third.mustRun('baton adopt')
      const { exitCode, text } = await second.run('baton adopt all --undo --yes')
      expect([exitCode, text]).toEqual([1, expect.stringContaining('release that wrote it')])
      await installEverywhere(pair, deb, newBaton)
      await eachHost(pair, active, '--undo')
    })
    expect(await Promise.all([pair.daemons(), pair.files()])).toEqual(before)
  },
  1_800_000,
)
