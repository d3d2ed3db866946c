/**
 * Follows the manual on a site that the previous release has adopted: the upgrade, a NameNode that
 * is frozen and killed, a stop and start of the whole cluster, and the removal of Baton.
 */
import { expect, onTestFinished, test } from 'vitest'
import { temporaryDirectory } from '../../../support/paths.ts'
import { canBoot, type SystemdHost } from '../../systemd/host.ts'
import { buildDeb, debOfCommit, PREVIOUS_RELEASE } from '../../systemd/packages.ts'
import { activeOf, eachHost, JavaPair } from './java-pair.ts'
import { rolesOf } from './pair-upgrade.ts'
import { maintenance, releases, runbook } from './procedures/manual-section.ts'
import { untilDone } from './procedures/observer-site.ts'

const STATUS = 'sudo -u hdfs baton status'

async function upgrade(pair: JavaPair, deb: string): Promise<void> {
  const step = releases('Upgrade Baton')
  const before = await rolesOf(pair)
  for (const host of pair.hosts) {
    await host.copy(deb, '/tmp/baton-ha_VERSION_amd64.deb')
    await host.mustRun(`apt-mark hold baton-ha; ${step('unhold')}`)
    await host.mustRun(`cd /tmp; ${step('apt install ./')} --yes`)
  }
  for (const host of pair.hosts)
    expect(await host.mustRun(step('sudo baton adopt'))).not.toContain('outdated')

  const [version] = /\d+\.\d+\.\d+/.exec(await pair.hosts[0].mustRun('baton --version'))
  const status = await untilDone(pair.hosts[0], STATUS)
  expect(status.match(/Baton \d\S+/g), status).toEqual(Array(3).fill(`Baton ${version}`))
  expect(await rolesOf(pair)).toEqual(before)
}

async function cutOffTheActiveNameNode(pair: JavaPair): Promise<void> {
  const says = runbook('My NameNode was killed or frozen')
  const active = await activeOf(pair)
  const host = pair.hosts[active]
  const untilLogged = (words: string) =>
    untilDone(host, `journalctl -u baton-zkfc | grep -F '${says(words)}'`)

  await host.cutNetwork()
  await untilLogged('is frozen')
  expect((await host.run(`sudo -u hdfs ${says('baton status')}`)).text).toContain('frozen')
  await pair.untilActive(pair.hosts[1 - active])

  await host.restoreNetwork()
  await untilLogged('was killed')
  expect(await activeOf(pair)).toBe(1 - active)
  expect(await host.mustRun(`sudo -u hdfs ${says('baton history')}`)).toMatch(/frozen[^]*killed/)
}

async function stopAndStart(pair: JavaPair): Promise<void> {
  const step = maintenance('Stop and start the whole cluster')
  const active = await activeOf(pair)
  const nameNodeHosts = [pair.hosts[1 - active], pair.hosts[active]]
  const dataNodeHosts = [pair.hosts[2]]
  const runOn = async (hosts: readonly SystemdHost[], words: string): Promise<void> => {
    for (const host of hosts) await host.mustRun(step(words))
  }

  await runOn(nameNodeHosts, 'stop hadoop-hdfs-namenode')
  await runOn(dataNodeHosts, 'stop hadoop-hdfs-datanode')
  await runOn(nameNodeHosts, 'stop baton-zkfc')
  await runOn(pair.hosts, 'stop baton-journalnode')
  for (const host of pair.hosts)
    expect(await host.mustRun("pgrep -af '[D]proc_|bin[.]mjs|watchdog[.]js' || true")).toBe('')

  await runOn(pair.hosts, 'start baton-server')
  await runOn(nameNodeHosts, 'start hadoop-hdfs-namenode')
  await pair.untilStatus(/^mycluster: nn\d is active/)
  await runOn(dataNodeHosts, 'start hadoop-hdfs-datanode')
  await untilDone(pair.hosts[0], STATUS)
}

async function remove(pair: JavaPair): Promise<void> {
  const step = maintenance('Remove Baton')
  const refusal = await pair.hosts[2].run(`${step('apt remove')} --yes`)
  expect(refusal.exitCode, refusal.text).not.toBe(0)

  await eachHost(pair, await activeOf(pair), '--undo')
  for (const host of pair.hosts) {
    await host.mustRun(`${step('apt remove')} --yes; ${step('apt purge')} --yes`)
    expect(await host.mustRun('ls -d /usr/bin/baton /etc/baton 2>/dev/null || true')).toBe('')
  }
}

test.runIf(canBoot)(
  'an upgrade, a killed NameNode, a stop of the cluster and the removal go as the manual says, and lose no file',
  async () => {
    const made = temporaryDirectory('deb')
    onTestFinished(() => made.remove())
    const [old, deb] = await Promise.all([debOfCommit(PREVIOUS_RELEASE), buildDeb(made.path)])
    const hdfs = { 'dfs.ha.log-roll.period': '10', 'dfs.ha.tail-edits.period': '3' }
    const pair = await JavaPair.start(old, 'units', { hdfs })
    const countFiles = () => pair.as(pair.client, 'hdfs dfs -count /upgrade')
    await eachHost(pair, 0)

    await pair.whileWriting('/upgrade', () => upgrade(pair, deb), { pauseMs: 1000 })
    const files = await countFiles()
    await cutOffTheActiveNameNode(pair)
    await stopAndStart(pair)
    await pair.whileWriting('/removal', () => remove(pair), { pauseMs: 1000 })
    expect(await countFiles()).toBe(files)
  },
  2_400_000,
)
