/** Release 0.7.0 has blocked the old services, and has run fencing scripts in a sandbox. */
import { expect, onTestFinished, test } from 'vitest'
import { temporaryDirectory } from '../../../support/paths.ts'
import { canBoot, type SystemdHost } from '../../systemd/host.ts'
import { buildDeb, debOfCommit } from '../../systemd/packages.ts'
import { activeOf, eachHost, JavaPair } from './java-pair.ts'

const RELEASE_070 = '03b11957'

/** Runs a command with the account and the mounts that a fencing script has. */
function asScript(host: SystemdHost, command: string) {
  return host.run(
    `nsenter -m -t "$(systemctl show --value -p MainPID baton-zkfc)" runuser -u hdfs -- ${command}`,
  )
}

test.runIf(canBoot)(
  'hosts that release 0.7.0 has adopted keep working, are updated while a client writes, and go back',
  async () => {
    const made = temporaryDirectory('deb')
    onTestFinished(() => made.remove())
    const [old, deb] = await Promise.all([debOfCommit(RELEASE_070), buildDeb(made.path)])
    const pair = await JavaPair.start(old, 'units')
    const [first, second, third] = pair.hosts
    const before = await Promise.all([pair.daemons(), pair.files()])
    await second.mustRun('install -d -o hdfs /usr/local/fence; touch /tmp/shared')
    const script = "sh -c 'test -e /tmp/shared && touch /usr/local/fence/log'"

    await pair.whileWriting('/files', async () => {
      await eachHost(pair, 0)
      for (const host of pair.hosts) {
        await host.copy(deb, '/tmp/new.deb')
        await host.mustRun('dpkg --force-unsafe-io -i /tmp/new.deb')
        // A restarted JournalNode takes no edit until the next segment begins.
        await pair.as(first, 'hdfs dfsadmin -rollEdits')
        await activeOf(pair)
      }
      const active = await activeOf(pair)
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
      await eachHost(pair, active, '--undo')
    })
    expect(await Promise.all([pair.daemons(), pair.files()])).toEqual(before)
  },
  1_800_000,
)
