/**
 * Finds out whether each daemon of this host would start at the next boot. It starts and changes
 * nothing. A start counts as failing only with a proof, and otherwise as unknown.
 */
import { join } from 'node:path'
import { BOOT_DAEMONS, type BootDaemon, type BootFacts } from '@baton/diagnosis/check'
import { localIdentity } from '@baton/hadoop'
import { CommandFailure } from '@baton/runtime/command-errors'
import { hasSystemd } from '../units/systemd.ts'
import { RECORD_DIRECTORY } from '../daemons/adoption-records.ts'
import { copiedUnitsFor, unitsFor } from '../daemons/starter.ts'
import { findDaemons, type Daemon } from '../daemons/daemons.ts'
import type { HostIo } from '../access/host-io.ts'
import { CannotFollow, UnitFiles } from '../units/unit-files.ts'
import { enablementOf, type Enablement } from './enablement.ts'
import { followConfiguration, type Trail } from './follow-configuration.ts'
import { findLostJava, followProgram } from './follow-program.ts'
import { followUnit } from './follow-unit.ts'
import { probe, StartTrial, type TrialSite } from './start-trial.ts'

const PROFILE = 'shellprofile.d/baton-units.sh'

interface Site extends TrialSite, Pick<Trail, 'disk' | 'identify'> {
  /** The installed `deploy`, which has the original of the shell profile. */
  readonly deployDirectory: string
}

interface Candidate {
  readonly unit: UnitFiles
  readonly enablement: Enablement
}

/** The result is empty on a host without systemd. */
export async function readBoot(io: HostIo, deployDirectory: string): Promise<readonly BootFacts[]> {
  const host = await io.host()
  if (!(await hasSystemd(host))) return []
  let lines: Promise<string> | undefined
  const { disk, network } = await io.runtime()
  const site: Site = {
    host,
    disk,
    identify: conf => localIdentity(conf, io.localAddresses(), name => network.resolve(name)),
    deployDirectory,
    caller: { uid: process.getuid?.() ?? -1, gid: process.getgid?.() ?? -1 },
    temporaryFiles: () =>
      (lines ??= host.run(['systemd-tmpfiles', '--cat-config']).then(({ stdout }) => stdout)),
  }
  const all = BOOT_DAEMONS.map(daemon => orUnknown({ daemon }, () => examineKind(site, daemon)))
  return (await Promise.all(all)).flat()
}

async function orUnknown(
  subject: Pick<BootFacts, 'daemon' | 'unit'>,
  examine: () => Promise<readonly BootFacts[]>,
): Promise<readonly BootFacts[]> {
  try {
    return await examine()
  } catch (error) {
    if (!(error instanceof CannotFollow || error instanceof CommandFailure)) throw error
    return [{ ...subject, failures: [], unknowns: [error.message] }]
  }
}

/** A daemon belongs to this host if it runs, if a boot would start it, or if it has been adopted. */
async function examineKind(site: Site, kind: BootDaemon): Promise<readonly BootFacts[]> {
  const running = await findDaemons(site.host, kind)
  const inUnits = running.flatMap(one =>
    one.starter.by === 'unit' ? [[one, one.starter.unit.name] as const] : [],
  )
  if (inUnits.length > 0) {
    const all = inUnits.map(([daemon, unit]) =>
      orUnknown({ daemon: kind, unit }, async () => [
        await examineUnit(site, { kind, daemon }, await candidateOf(site, unit)),
      ]),
    )
    const runningNames = inUnits.map(([, unit]) => unit)
    const stopped = orUnknown({ daemon: kind }, async () => {
      const { enabled } = await findUnits(site, kind, runningNames)
      return examineStopped(site, kind, enabled)
    })
    return (await Promise.all([...all, stopped])).flat()
  }
  const [daemon] = running
  if (daemon?.starter.by === 'manager') throw new CannotFollow(`${daemon.starter.name} runs it`)
  const units = await chooseUnits(site, kind)
  if (units.length === 0 && daemon !== undefined) {
    throw new CannotFollow(
      'it runs outside a unit, as after a start by hand, and no enabled unit was found for it',
    )
  }
  return examineStopped(site, kind, units)
}

function examineStopped(
  site: Site,
  kind: BootDaemon,
  units: readonly Candidate[],
): Promise<readonly BootFacts[]> {
  return Promise.all(units.map(unit => examineUnit(site, { kind, daemon: undefined }, unit)))
}

async function candidateOf({ host }: Site, name: string): Promise<Candidate> {
  const unit = await UnitFiles.read(host, name)
  return { unit, enablement: await enablementOf(host, unit) }
}

/** Finds the installed units of a kind. The `enabled` ones start at a boot, or may do so. */
async function findUnits(
  site: Site,
  kind: BootDaemon,
  except: readonly string[] = [],
): Promise<{ readonly all: readonly Candidate[]; readonly enabled: readonly Candidate[] }> {
  const installed = [
    ...(await unitsFor(site.host, kind)),
    ...(await copiedUnitsFor(site.host, kind)),
  ]
  // The old unit of an adopted daemon only starts the new one.
  const own = installed.filter(
    ({ name, program }) => program !== '/bin/true' && !except.includes(name),
  )
  const all = await Promise.all(own.map(({ name }) => candidateOf(site, name)))
  const enabled = all.filter(
    ({ enablement }, at) =>
      enablement.is === 'started' || (enablement.is === 'unknown' && own[at]?.isEnabled),
  )
  return { all, enabled }
}

/** Chooses the units of a daemon that runs in none of them now. */
async function chooseUnits(site: Site, kind: BootDaemon): Promise<readonly Candidate[]> {
  const { host } = site
  const { all, enabled } = await findUnits(site, kind)
  if (!(await host.stat(`${RECORD_DIRECTORY}/${kind}.json`))) return enabled
  const recorded = (await host.read(`${RECORD_DIRECTORY}/${kind}.unit`))?.trim()
  const adopted = all.filter(({ unit }) => unit.name === (recorded ?? `baton-${kind}.service`))
  const copies = enabled.filter(({ unit }) => unit.name.startsWith(`baton-${kind}-`))
  if (adopted.length > 0) return [...new Set([...adopted, ...copies])]
  if (recorded !== undefined) return [await candidateOf(site, recorded)]
  const started = all.filter(({ enablement }) => enablement.is === 'started')
  return started.length > 0 ? started : all
}

async function examineUnit(
  site: Site,
  { kind, daemon }: { readonly kind: BootDaemon; readonly daemon: Daemon | undefined },
  { unit, enablement }: Candidate,
): Promise<BootFacts> {
  const {
    failures,
    unknowns,
    serverStart,
    journalNodeStart,
    conf = daemon?.conf,
  } = await tryStart(site, unit, { kind, daemon })
  return {
    daemon: kind,
    unit: unit.name,
    notStarted: 'obstacle' in enablement ? enablement.obstacle : undefined,
    failures,
    serverStart,
    journalNodeStart,
    unknowns: enablement.is === 'unknown' ? [enablement.why, ...unknowns] : unknowns,
    lostProfile: conf ? await findLostProfile(site, kind, conf) : undefined,
  }
}

async function tryStart(
  site: Site,
  unit: UnitFiles,
  { kind, daemon }: { readonly kind: BootDaemon; readonly daemon: Daemon | undefined },
): Promise<
  Pick<BootFacts, 'failures' | 'unknowns' | 'serverStart' | 'journalNodeStart'> & {
    readonly conf?: string | undefined
  }
> {
  const trial = new StartTrial(site, unit)
  let conf: string | undefined
  try {
    const launch = await followUnit(trial)
    const lostJava = launch && unit.initScript && daemon && (await findLostJava(trial, daemon))
    if (lostJava) trial.fail(lostJava)
    const settings = launch && (await followProgram(trial, launch, kind))
    if (!launch || !settings) throw new CannotFollow('the unit was not followed to a configuration')
    conf = settings.path
    const { disk, identify } = site
    await followConfiguration({ trial, launch, disk, identify }, kind, settings)
  } catch (error) {
    if (!(error instanceof CannotFollow)) throw error
    trial.unknowns.push(error.message)
  }
  return {
    failures: trial.failures,
    unknowns: trial.unknowns,
    serverStart: trial.serverStart,
    journalNodeStart: trial.journalNodeStart,
    conf,
  }
}

/** `baton adopt` writes the name of the unit for the profile, and only if it installs the profile. */
async function findLostProfile(
  { host, deployDirectory }: Site,
  kind: BootDaemon,
  conf: string,
): Promise<BootFacts['lostProfile']> {
  if (kind === 'server' || !(await host.stat(`${RECORD_DIRECTORY}/${kind}.unit`))) return undefined
  const path = join(conf, PROFILE)
  if (!['missing', 'creatable'].includes(await probe(host, ['-e', path]))) return undefined
  return { path, original: join(deployDirectory, PROFILE) }
}
