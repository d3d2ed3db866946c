/**
 * Follows deploy/manual/maintenance.md, deploy/manual/backup.md and deploy/manual/federation.md on
 * the adopted, secured site. A caller has a ticket only where the pages say so. "Rebuild an adopted
 * host" has its own test on this site.
 */
import { onTestFinished, test } from 'vitest'
import { temporaryDirectory } from '../../../support/paths.ts'
import { canBoot } from '../../systemd/host.ts'
import { buildDeb } from '../../systemd/packages.ts'
import * as backup from './procedures/backup.ts'
import { FederatedSite } from './procedures/federated-site.ts'
import * as federation from './procedures/federation.ts'
import * as maintenance from './procedures/maintenance.ts'
import { ObserverSite } from './procedures/observer-site.ts'

/** Each procedure starts with the site as the previous one has left it. */
const WHILE_WRITING = [
  maintenance.adopt,
  backup.backUpAndRestore,
  maintenance.moveJournalNodeToHost,
  maintenance.moveJournalNodeToDisk,
  maintenance.replaceLostDisks,
  backup.rebuildLostMajority,
  maintenance.upgrade,
  maintenance.replaceServer,
  maintenance.rebootAllHosts,
  maintenance.removeAndAddNameNode,
]

const IN_FEDERATION = [
  federation.adopt,
  backup.backUpAndRestore,
  federation.formatEmptyEnsemble,
  federation.rebootSharedHost,
]

async function buildOwnDeb(): Promise<string> {
  const made = temporaryDirectory('deb')
  onTestFinished(() => made.remove())
  return buildDeb(made.path)
}

async function follow<Site extends { expectHealthy(): Promise<void> }>(
  site: Site,
  procedures: readonly ((site: Site) => Promise<void>)[],
): Promise<void> {
  for (const procedure of procedures) {
    process.stderr.write(`${new Date().toISOString()} ${procedure.name}\n`)
    await procedure(site)
    await site.expectHealthy()
  }
}

test.runIf(canBoot)(
  "the manual's procedures lose no write, fence no NameNode, and keep the Observer",
  async () => {
    const site = await ObserverSite.start(await buildOwnDeb())
    await site.pair.whileWriting('/files', () => follow(site, WHILE_WRITING), { pauseMs: 1000 })
    await follow(site, [backup.startFromOldImage])
  },
  5_400_000,
)

test.runIf(canBoot)(
  "the manual's procedures cover a second nameservice behind ViewFs",
  async () => {
    const site = await FederatedSite.start(await buildOwnDeb())
    await site.pair.whileWriting('/logs', () => follow(site, IN_FEDERATION), { pauseMs: 1000 })
    await follow(site, [federation.startFromOldImage, federation.retireNameservice])
  },
  3_600_000,
)
