/** The commands that read the controllers' events. At the larger size, both event files are full. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../../../support/child.ts'
import { BATON } from '../../../support/paths.ts'
import { siteXml } from '../../../support/site.ts'
import { costOfCommand } from '../feature.ts'
import type { Feature } from '../feature.ts'

const IDS = ['nn1', 'nn2']
const FAILOVER_EVERY_MS = 600_000

export const features = [
  command('`status` in an outage', 'status', 2),
  command('`history`', 'history', 0),
  command('`explain`', 'explain', 0),
]

function command(name: string, word: string, exitCode: number): Feature {
  return {
    name,
    usualSize: 1_500,
    unit: 'failovers',
    async prepare(size, { directory }) {
      writeEvents(directory, size)
      await writeSiteWithoutDaemons(directory)
      return { baton: () => costOfCommand([...BATON, '--conf', directory, word], { exitCode }) }
    },
  }
}

function writeEvents(directory: string, failoverCount: number): void {
  const firstAt = Date.now() - failoverCount * FAILOVER_EVERY_MS
  const events = Array.from({ length: failoverCount }, (_, number) => {
    const [from, to] = number % 2 === 0 ? IDS : IDS.toReversed()
    return listSteps(from, to).map(([namenodeId, kind, details], step) => {
      const at = firstAt + number * FAILOVER_EVERY_MS + 3 * step
      return { at, nameserviceId: 'ns', namenodeId, kind, ...details }
    })
  }).flat()
  for (const id of IDS) {
    const lines = events.filter(one => one.namenodeId === id).map(one => `${JSON.stringify(one)}\n`)
    const path = join(directory, `zkfc-ns-${id}.events`)
    writeFileSync(`${path}.old`, lines.slice(0, lines.length / 2).join(''))
    writeFileSync(path, lines.slice(lines.length / 2).join(''))
  }
}

/** The events of a failover in which the active NameNode dies, is fenced, and returns as a standby. */
function listSteps(from: string, to: string): readonly [string, string, object?][] {
  const target = { namenodeId: from, address: `${from}:8020` }
  const cause = `could not connect to ${target.address}: ECONNREFUSED`
  const attempt = { method: 'sshfence', ok: true, cause: 'no process listens', output: '' }
  return [
    [from, 'healthConnectionEnded', { how: 'refused', cause }],
    [from, 'healthChanged', { from: 'healthy', to: 'notResponding', cause }],
    [from, 'electionLeft', { needFence: true }],
    [to, 'lockAcquired', { sessionTimeoutMs: 10_000 }],
    [to, 'breadcrumbRead', { own: false, names: target }],
    [to, 'gracefulFenceEnded', { target, ok: false, cause, unreached: 'portClosed' }],
    [to, 'fencingAttempt', { target, attempt, number: 1, methodCount: 1 }],
    [to, 'fencingEnded', { target, ok: true }],
    [to, 'breadcrumbWritten'],
    [to, 'activationStarted'],
    [to, 'activationEnded', { outcome: 'active', durationMs: 3 }],
    [to, 'failoverEnded', { ok: true, steps: [{ name: 'activation', durationMs: 3 }] }],
    [from, 'healthChanged', { from: 'notResponding', to: 'healthy' }],
    [from, 'electionJoined'],
    [from, 'lockHeldByOther'],
  ]
}

async function writeSiteWithoutDaemons(directory: string): Promise<void> {
  const closed = async (): Promise<string> => `127.0.0.1:${await freePort()}`
  const keys: Record<string, string> = {
    'dfs.nameservices': 'ns',
    'dfs.ha.namenodes.ns': IDS.join(),
    'dfs.ha.automatic-failover.enabled': 'true',
    'dfs.ha.fencing.methods': 'shell(/bin/true)',
    'dfs.namenode.shared.edits.dir': `qjournal://${await closed()}/ns`,
    'ha.zookeeper.quorum': await closed(),
    'baton.zkfc.state-dir': directory,
  }
  for (const id of IDS) {
    keys[`dfs.namenode.rpc-address.ns.${id}`] = await closed()
    keys[`dfs.namenode.http-address.ns.${id}`] = await closed()
    keys[`dfs.ha.zkfc.port.ns.${id}`] = String(await freePort())
  }
  writeFileSync(join(directory, 'core-site.xml'), siteXml({}))
  writeFileSync(join(directory, 'hdfs-site.xml'), siteXml(keys))
}
