/** The main job on a secured site, as the manual describes it. The operator never runs kinit. */
import { expect, onTestFinished, test } from 'vitest'
import { temporaryDirectory } from '../../../support/paths.ts'
import { canBoot } from '../../systemd/host.ts'
import { buildDeb } from '../../systemd/packages.ts'
import { JavaPair, untilPort } from './java-pair.ts'
import { Operator } from './operator.ts'
import { PRODUCTION_SITE, takeFenced } from './production-site.ts'

const EVENTS = [adopt, loseAndRebuildActiveHost, rebootAllHosts, undo]

test.runIf(canBoot)(
  'an adopted host returns with new keytabs, no write is lost, and no healthy NameNode is fenced',
  async () => {
    const made = temporaryDirectory('deb')
    onTestFinished(() => made.remove())
    const deb = await buildDeb(made.path)
    const pair = await JavaPair.start(deb, 'units', PRODUCTION_SITE)
    const operator = await Operator.of(pair)
    const before = await Promise.all([pair.daemons(), pair.files()])

    await pair.whileWriting('/files', async () => {
      for (const event of EVENTS) {
        process.stderr.write(`${new Date().toISOString()} ${event.name}\n`)
        await event(operator, deb)
        await operator.expectUndisturbed()
        expect(await takeFenced(pair.hosts), event.name).toEqual([])
      }
    })
    expect(await Promise.all([pair.daemons(), pair.files()])).toEqual(before)
  },
  3_600_000,
)

function adopt(operator: Operator): Promise<void> {
  return operator.inTurn(operator.allHosts, host => host.mustRun('baton adopt all --yes'))
}

/** Follows "Rebuild an adopted host" in deploy/manual/maintenance.md. */
async function loseAndRebuildActiveHost(operator: Operator, deb: string): Promise<void> {
  const { pair } = operator
  const adopted = await pair.daemons()
  await pair.untilStatus(/^mycluster: nn2 is active\. nn1 can take over/)
  await operator.replaceActive(async host => {
    await host.powerOff()
    await pair.untilActive(operator.active)
    // The lease may have made the script needless.
    expect([[], ['nn2.example.com']]).toContainEqual(await takeFenced([operator.active]))

    await pair.reinstall(host, deb)
    await pair.startZooKeeper(host)
    await pair.startDaemon(host, 'journalnode')
    await host.mustRun('sudo -u hdfs hdfs namenode -bootstrapStandby')
    await pair.startDaemon(host, 'namenode')
    await pair.startDaemon(host, 'zkfc')
    await untilPort(host, 8020)
    const status = await pair.untilStatus(/^mycluster: nn1 is active\. nn2 can take over/)
    expect(status).toMatch(/has no data yet.*\n.*baton adopt journalnode/)
    expect(await host.mustRun('baton adopt all --yes')).toContain('Nothing is left to adopt')
  })
  for (const host of operator.nameNodeHosts) await host.mustRun('baton check')
  expect(await pair.daemons()).toEqual(adopted)
}

function rebootAllHosts(operator: Operator): Promise<void> {
  return operator.inTurn(operator.allHosts, host => host.reboot())
}

function undo(operator: Operator): Promise<void> {
  return operator.inTurn(operator.allHosts, host => host.mustRun('baton adopt all --undo --yes'))
}
