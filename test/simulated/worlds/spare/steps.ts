/** The steps that several procedures share. A generator yields the name of each state on its way. */
import { ZKFCProtocol } from '@baton/hadoop'
import { NamespaceProtocol } from '@baton/reference-namenode'
import { NAMESERVICE } from '../controllers/cluster-conf.ts'
import { hostOf, ZKFC_PORT } from './layout.ts'
import { obstaclesOn } from './questions.ts'

/** The time that a daemon needs to start, and a controller to join the election with a lease. */
const STARTS_MS = 3_000

/** Stops a daemon as systemd does. */
export async function* stop(site, seat, part, mode = 'handOver') {
  if (part === 'zkfc' && site.processOf(seat, part)) {
    void site.controllers.get(seat).zkfc.stop(mode)
    await site.until(() => !site.processOf(seat, part))
  }
  site.kill(seat, part)
  yield `${part} ${seat} has stopped`
}

export async function* start(site, seat, part, overrides = []) {
  site.start(seat, part, overrides)
  await site.sim.runFor(STARTS_MS)
  yield `${part} ${seat} has started`
}

export async function* restart(site, seat, part) {
  yield* stop(site, seat, part, 'keep')
  yield* start(site, seat, part)
}

export async function* restartControllers(site, hosts = site.files.nameNodes) {
  for (const host of hosts) yield* restart(site, host, 'zkfc')
}

export async function* switchOver(site) {
  const to = site.nameNodesIn('standby')[0]
  await site.until(() => site.call(to, ZKFCProtocol.gracefulFailover, {}, ZKFC_PORT))
  await site.sim.runFor(STARTS_MS)
  yield `${to} has become active`
}

/** Restarts the standbys, switches over, and restarts the NameNode that was active. */
export async function* restartNameNodes(site) {
  const { active } = site
  for (const host of site.nameNodesIn('standby')) yield* restart(site, host, 'namenode')
  yield* switchOver(site)
  yield* restart(site, active, 'namenode')
}

/** Begins a segment, as a NameNode does every two minutes, so that returned JournalNodes get edits. */
export async function roll(site) {
  await site.until(() => site.active && site.call(site.active, NamespaceProtocol.rollEdits))
  await site.write(site.active)
  await site.sim.runFor(STARTS_MS)
}

/** Waits until a JournalNode that has started with an empty directory has fetched the edits. */
export async function* awaitRestoration(site, seat) {
  const version = `${site.directoryOf(seat, 'journalnode')}/${NAMESERVICE}/current/VERSION`
  await site.until(async () => {
    await roll(site)
    return site.sim.host(hostOf(seat)).disk.peek(version) !== undefined
  })
  yield `journalnode ${seat} has fetched the edits`
}

/** Waits until every server serves, and every JournalNode gets edits. */
export async function settle(site) {
  await site.until(() => site.areAllServing())
  await roll(site)
}

/** Does what `ok-to-stop --wait` does. Some random sites can never spare one of their hosts. */
export async function maySpare(site, host, parts = []) {
  await settle(site)
  return (await obstaclesOn(site, host, {}, parts)).length === 0
}
