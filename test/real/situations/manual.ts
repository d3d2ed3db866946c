import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { until } from '../../support/child.ts'
import { ROOT } from '../../support/paths.ts'
import type { Host, Hosts } from './hosts.ts'

/*
 * Adds or removes the NameNode of host3 by carrying out the numbered steps of
 * `deploy/manual/maintenance.md`.
 */

type Run = (hosts: Hosts, third: Host) => Promise<unknown> | unknown

/** What the operator does for each instruction of the manual. */
const INSTRUCTIONS: Readonly<Record<string, Run>> = {
  'Add the id to `dfs.ha.namenodes.NAMESERVICE`': hosts => hosts.listNameNodes(3),
  'Remove the id from `dfs.ha.namenodes.NAMESERVICE`': hosts => hosts.listNameNodes(2),
  'one after the other: `systemctl restart baton-zkfc`': async hosts => {
    for (const host of hosts.all.slice(0, 2)) {
      await host.running('baton-zkfc').stop()
      await host.startAndWait('baton-zkfc')
    }
  },
  // The reference NameNode reads all edits from the JournalNodes, so it needs no image.
  '`hdfs namenode -bootstrapStandby`': () => {},
  // The imitated DataNodes always report to all NameNodes that the files list.
  '`hdfs dfsadmin -refreshNamenodes HOST:9867`': () => {},
  'Then start the NameNode': (_, third) => third.startAndWait('namenode'),
  'and then the NameNode': (_, third) => third.running('namenode').stop(),
  '`systemctl enable --now baton-zkfc`': (_, third) => third.startAndWait('baton-zkfc'),
  '[Retire](#retire-a-daemon) its controller': (_, third) => third.running('baton-zkfc').stop(),
  '[Restart every NameNode]': hosts => followManual(hosts, 'Restart every NameNode'),
  'Restart each standby': restartOldStandby,
  // These hosts have no Observer.
  'An Observer returns as a standby': () => {},
  'restart the last NameNode': restartOldStandby,
  'a standby can take over, run `sudo -u hdfs baton switchover`': (_, third) => switchOver(third),
  'If it is active, run `baton switchover`': async (_, third) => {
    if (await isActive(third)) await switchOver(third)
  },
}

export async function followManual(hosts: Hosts, heading: string): Promise<void> {
  const text = readFileSync(join(ROOT, 'deploy/manual/maintenance.md'), 'utf8')
  const section = text.split(/^#+ /m).find(one => one.startsWith(`${heading}\n`))
  const steps = section?.match(/^\d\. .*/gm)
  if (!steps) throw new Error(`the manual has no steps under "${heading}"`)
  for (const step of steps) {
    const found = Object.keys(INSTRUCTIONS).filter(words => step.includes(words))
    if (found.length === 0) throw new Error(`nobody knows how to follow "${step}"`)
    found.sort((a, b) => step.indexOf(a) - step.indexOf(b))
    for (const words of found) await INSTRUCTIONS[words]?.(hosts, hosts.host('host3'))
  }
}

async function isActive(host: Host): Promise<boolean> {
  return (await host.baton(`haadmin -getServiceState ${host.namenodeId}`)).stdout === 'active\n'
}

async function restartOldStandby(hosts: Hosts): Promise<void> {
  await hosts.host((await isActive(hosts.host('host1'))) ? 'host2' : 'host1').restartNameNode()
}

/** `baton switchover` refuses until a standby is ready. */
async function switchOver(host: Host): Promise<void> {
  const succeeds = async (): Promise<boolean> => (await host.baton('switchover')).exitCode === 0
  await until('baton switchover succeeds', succeeds, { everyMs: 500 })
}
