/**
 * Makes the unit of a replaced daemon act on the new unit, because packages, dependent units and
 * people keep using the old name. An old unit has either its own commands or this drop-in, so it
 * starts exactly one of the two daemons.
 */
import { basename, dirname } from 'node:path'
import type { Obstacle } from '@baton/host/access/obstacle'
import { sideEffectsOf, type SideEffect } from '@baton/host/daemons/side-effects'
import { unitOf, propertiesOf } from '@baton/host/units/systemd'
import { cmd } from '@baton/runtime'
import type { Host, HostFile } from '../operations/host.ts'
import { dropInPath } from '../operations/unit-writing.ts'
import { textFile } from './added-files.ts'
import type { Adoption } from './records.ts'

/** systemd reads drop-ins in the order of their names, and none may bring a command back. */
const FORWARDING_DROP_IN = 'zz-baton-adopt'
const OLD_NAMES_DROP_IN = '20-baton-adopt-names'
const EXEC_SETTINGS = ['Condition', 'StartPre', 'Start', 'StartPost', 'Reload', 'Stop', 'StopPost']

/**
 * `PartOf=` only queues the daemon's stop, so this script runs that job and waits for it. A restart
 * has another job, which lets a controller keep the active role. A shutdown keeps its own order.
 */
function awaitStop(unit: string): string {
  const state = `$$(systemctl is-system-running) $$(systemctl list-jobs --no-legend ${unit})`
  const stop = `systemctl stop --job-mode=ignore-dependencies ${unit}`
  return `case "${state}" in stopping*) exit ;; *" stop "*) ;; *) exit ;; esac; ${stop}`
}

function forwardFile(oldUnit: string, unit: string): HostFile {
  return textFile(dropInPath(oldUnit, FORWARDING_DROP_IN), [
    '[Unit]',
    `Description=Forwards to ${unit}`,
    `Wants=${unit}`,
    // Baton's controller starts after the NameNode, which may start after the old controller.
    unit !== 'baton-zkfc.service' && `After=${unit}`,
    // User= stays, because systemd would otherwise give the unit's StateDirectory= to root.
    '[Service]',
    'Type=oneshot',
    'RemainAfterExit=yes',
    'Restart=no',
    // systemd refuses to load a oneshot with this setting.
    'RestartForceExitStatus=',
    'PIDFile=',
    // Root runs the stop command, and these variables may name directories of the daemon's account.
    'Environment=',
    'EnvironmentFile=',
    ...EXEC_SETTINGS.map(name => `Exec${name}=`),
    'ExecStart=-/bin/true',
    `ExecStop=-+/bin/sh -c '${awaitStop(unit)}'`,
  ])
}

/**
 * Returns the files that forward `oldUnits` to `unit`. Only the unit that has run the daemon also
 * stops it, because the removal of an unused package stops that package's unit. The last file couples
 * the two units, so it must be written after the others, and removed before them.
 */
export function forwardingFiles(
  { unit, start }: Pick<Adoption, 'unit' | 'start'>,
  oldUnits: readonly string[],
): readonly HostFile[] {
  const forwards = oldUnits.map(name => forwardFile(name, unit))
  if (start.by !== 'unit' || !oldUnits.includes(start.unit)) return forwards
  const names = ['[Unit]', `PartOf=${start.unit}`, `Wants=${start.unit}`]
  return [...forwards, textFile(dropInPath(unit, OLD_NAMES_DROP_IN), names)]
}

/** Returns the old unit whose stop also stops the new one. */
export function coupledUnitOf(adoption: Adoption): string | undefined {
  const { start } = adoption
  return start.by === 'unit' && oldUnitsOf(adoption).includes(start.unit) ? start.unit : undefined
}

/** `BindsTo=` would stop Baton's daemon when another one dies, and nothing would start it again. */
export async function findBindsToObstacles(
  host: Host,
  adoption: Adoption,
): Promise<readonly Obstacle[]> {
  const old = coupledUnitOf(adoption)
  if (old === undefined) return []
  const { BindsTo = [] } = await propertiesOf(host, old, ['BindsTo'])
  const services = BindsTo.filter(name => name.endsWith('.service'))
  return services.map(other => ({
    text: `${old} has BindsTo=${other}, so a crash there would stop ${adoption.unit} for good.`,
    remedy: `In ${old}, replace BindsTo= with Wants=, and run ${cmd`systemctl daemon-reload`}.`,
  }))
}

/** An operator may have kept the two daemons apart with `Conflicts=`, but now both units must run. */
export async function findConflictsObstacles(
  host: Host,
  adoption: Adoption,
): Promise<readonly Obstacle[]> {
  const units = [adoption.unit, ...oldUnitsOf(adoption)]
  const obstacles: Obstacle[] = []
  for (const unit of units) {
    const { Conflicts = [] } = await propertiesOf(host, unit, ['Conflicts'])
    const other = Conflicts.find(name => units.includes(name))
    if (other === undefined) continue
    obstacles.push({
      text: `${unit} has Conflicts=${other}, so a start of the old name could stop ${adoption.unit}.`,
      remedy: `Remove that setting from ${unit}, and run ${cmd`systemctl daemon-reload`}.`,
    })
  }
  return obstacles
}

export function isForwarding({ path }: HostFile): boolean {
  return [FORWARDING_DROP_IN, OLD_NAMES_DROP_IN].includes(basename(path, '.conf'))
}

/** In a record of format 1, such a drop-in keeps an old unit from starting. */
export function isBlocking({ text }: HostFile): boolean {
  return /^AssertPathIsSymbolicLink=/m.test(text)
}

/** Says what else the old units of an adoption would start or stop. A masked one does nothing. */
export async function sideEffectsOfOldUnits(
  host: Host,
  adoption: Adoption,
): Promise<readonly SideEffect[]> {
  const units = await Promise.all(oldUnitsOf(adoption).map(name => unitOf(host, name)))
  const effects = units
    .filter(({ isLoaded }) => isLoaded)
    .map(({ name }) => ({ kind: adoption.part, unit: name }))
    .flatMap(unit => [sideEffectsOf(host, unit, 'start'), sideEffectsOf(host, unit, 'stopAlone')])
  return (await Promise.all(effects)).flat()
}

/** Returns the program of an old unit, which systemd does not show while the unit forwards. */
export async function ownProgramOf(host: Host, unit: string): Promise<string | undefined> {
  const forward = dropInPath(unit, FORWARDING_DROP_IN)
  const dropIns = (await host.list(dirname(forward))).map(name => `${dirname(forward)}/${name}`)
  const paths = [
    (await unitOf(host, unit)).file,
    ...dropIns.sort().filter(path => path !== forward),
  ]
  const text = (await Promise.all(paths.map(path => host.read(path)))).join('\n')
  const command = [...text.matchAll(/^ExecStart=(.*)/gm)].at(-1)?.[1] ?? ''
  const [, plain, quoted] = /^[-+@!]*(?:(\/[^\s%$\\]+)|"(\/[^"%$\\]+)")(?!\S)/.exec(command) ?? []
  return plain ?? quoted
}

/** Lists the units that an adoption forwards or blocks. */
export function oldUnitsOf({ files }: Pick<Adoption, 'files'>): readonly string[] {
  return files
    .filter(file => basename(file.path, '.conf') === FORWARDING_DROP_IN || isBlocking(file))
    .map(({ path }) => basename(dirname(path), '.d'))
}
