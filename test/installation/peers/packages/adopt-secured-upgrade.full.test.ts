/** Upgrades the secured site from the previous release, which has adopted it, and goes back. */
import { expect, onTestFinished, test } from 'vitest'
import { temporaryDirectory } from '../../../support/paths.ts'
import { canBoot } from '../../systemd/host.ts'
import { buildDeb, debOfCommit, PREVIOUS_RELEASE } from '../../systemd/packages.ts'
import { NEEDRESTART_EXEMPTION } from '../../systemd/upgrade.ts'
import { activeOf, JavaPair } from './java-pair.ts'
import { installEverywhere, rolesOf, servedCopies } from './pair-upgrade.ts'
import { keytabOf } from './secured-site.ts'

const ZKCLI = 'baton zkcli -server localhost:2181'

/** Adopts all hosts, which makes nn2 active. */
async function adoptAllHosts(pair: JavaPair): Promise<void> {
  const [first, second, third] = pair.hosts
  await second.mustRun('baton adopt all --yes')
  await third.mustRun('baton adopt all --yes --accept unverified')
  await activeOf(pair)
  await pair.as(first, 'baton haadmin -failover nn1 nn2')
  await first.mustRun('baton adopt all --yes')
}

async function expectSmoothInstall(pair: JavaPair, deb: string): Promise<void> {
  const observe = () => Promise.all([rolesOf(pair), pair.daemons(), pair.files()])
  const before = await observe()
  await installEverywhere(pair, deb)
  expect(await observe()).toEqual(before)
}

/** The running controller still has its ticket, but Hadoop's could not log in. */
async function expectNoUndoWithoutKeytab(pair: JavaPair): Promise<void> {
  const [first] = pair.hosts
  const keytab = keytabOf('nn')
  const before = await first.property('baton-zkfc', 'MainPID')
  await first.mustRun(`mv ${keytab} ${keytab}.saved`)
  const ended = await first.run('baton adopt zkfc --undo --yes')
  await first.mustRun(`mv ${keytab}.saved ${keytab}`)
  expect(ended).toMatchObject({ exitCode: 1, text: expect.stringContaining(keytab) })
  expect(await first.property('baton-zkfc', 'MainPID'), ended.text).toBe(before)
}

test.runIf(canBoot)(
  'secured hosts that the previous release has adopted are upgraded without a failover, and go back with their data',
  async () => {
    const made = temporaryDirectory('deb')
    onTestFinished(() => made.remove())
    const [old, deb] = await Promise.all([debOfCommit(PREVIOUS_RELEASE), buildDeb(made.path)])
    const pair = await JavaPair.start(old, 'units', { isSecured: true })
    const [first, second] = pair.hosts
    const firstHost = async () => ({
      daemons: (await pair.daemons()).filter(line => line.startsWith(first.name)),
      files: (await pair.files())[0],
    })
    const withJava = await firstHost()
    await adoptAllHosts(pair)
    await first.mustRun(`${ZKCLI} create /previous old`)
    const oldVersion = await first.mustRun('baton --version')

    const thereAndBack = async () => {
      await expectSmoothInstall(pair, deb)
      expect(await first.mustRun('baton --version')).not.toBe(oldVersion)
      for (const host of pair.hosts) {
        expect(await host.mustRun(`cat ${NEEDRESTART_EXEMPTION}`)).toContain('^baton-')
        expect(await host.mustRun('baton adopt')).not.toContain('outdated')
      }
      await expectNoUndoWithoutKeytab(pair)

      // This release undoes two old records, and writes its own records, events and znodes.
      await first.mustRun('baton adopt server zkfc --undo --yes')
      await first.mustRun('baton adopt server zkfc --yes')
      await activeOf(pair)
      await first.mustRun('sudo -u hdfs baton switchover nn1 --reason "after the upgrade"')
      await first.mustRun(`${ZKCLI} create /current new`)
      const copies = await servedCopies(pair)
      expect(copies.length).toBeGreaterThan(3)
      expect(copies.filter(copy => 'problem' in copy)).toEqual([])

      await expectSmoothInstall(pair, old)
      for (const host of pair.hosts) {
        expect(await host.mustRun('baton --version')).toBe(oldVersion)
        expect(await host.mustRun(`${ZKCLI} get /previous; ${ZKCLI} get /current`)).toBe('old\nnew')
      }
      expect(await servedCopies(pair)).toEqual(expect.arrayContaining(copies))
      expect(await pair.as(first, 'baton history')).toContain('after the upgrade')
      await pair.as(first, 'baton switchover nn2')
      await pair.untilActive(second)
      await first.mustRun('baton adopt all --undo --yes')
    }
    await pair.whileWriting('/files', thereAndBack, { pauseMs: 1000 })
    expect(await firstHost()).toEqual(withJava)
  },
  1_800_000,
)
