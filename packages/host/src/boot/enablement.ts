/** Finds out whether systemd would try to start a unit at the next boot. */
import type { BootObstacle } from '@baton/diagnosis/check'
import { cmd } from '@baton/runtime'
import type { HostReader } from '../access/host-reader.ts'
import type { UnitFiles } from '../units/unit-files.ts'
import { propertiesOf } from '../units/systemd.ts'

const PULLED_BY = ['WantedBy', 'RequiredBy', 'BoundBy', 'UpheldBy'] as const
const BOOT_TARGETS = ['multi-user.target', 'graphical.target', 'default.target', 'basic.target']
const CONDITIONS: Readonly<Record<string, (host: HostReader, path: string) => Promise<unknown>>> = {
  PathExists: (host, path) => host.stat(path),
  PathIsSymbolicLink: (host, path) => host.readLink(path),
}

export type Enablement =
  | { readonly is: 'started' }
  | { readonly is: 'unknown'; readonly why: string }
  /** A unit is held back if its own condition is not met. */
  | { readonly is: 'not-started' | 'held-back'; readonly obstacle: BootObstacle }

export async function enablementOf(host: HostReader, unit: UnitFiles): Promise<Enablement> {
  const conditions = await checkConditions(host, unit)
  if (conditions.is === 'held-back') return conditions
  const wanted = await checkWanted(host, unit)
  return wanted.is === 'started' ? conditions : wanted
}

async function checkWanted(host: HostReader, { name, paths }: UnitFiles): Promise<Enablement> {
  // This command reads the links, which systemd itself sees only after a reload.
  const state = (await host.run(['systemctl', 'is-enabled', '--', name])).stdout.trim()
  const isOff = ['disabled', 'enabled-runtime', 'transient', 'masked'].includes(state)
  const pullers = (await pullersOf(host, name)).filter(one => !isOff || !BOOT_TARGETS.includes(one))
  if (state !== 'masked' && (await leadToBoot(host, pullers, new Set([name])))) {
    return { is: 'started' }
  }
  const { TriggeredBy = [] } = await propertiesOf(host, name, ['TriggeredBy'])
  if (TriggeredBy.length > 0)
    return { is: 'unknown', why: `${TriggeredBy.join(' ')} decides when it starts` }
  if (!isOff) return { is: 'unknown', why: 'no target of a boot was seen to start it' }
  const remedies: Readonly<Record<string, string>> = {
    masked: cmd`sudo systemctl unmask ${name} && sudo systemctl enable ${name}`,
    transient: 'give the daemon a unit with a file',
  }
  const remedy = remedies[state] ?? cmd`sudo systemctl enable ${name}`
  return {
    is: 'not-started',
    obstacle: {
      why: `${name} is ${state === 'enabled-runtime' ? 'enabled only until then' : state}`,
      files: paths.slice(0, 1),
      remedy: `unless something else is meant to start it: ${remedy}`,
    },
  }
}

async function pullersOf(host: HostReader, unit: string): Promise<readonly string[]> {
  const shown = await propertiesOf(host, unit, PULLED_BY)
  return PULLED_BY.flatMap(key => shown[key] ?? [])
}

async function leadToBoot(
  host: HostReader,
  units: readonly string[],
  seen: Set<string>,
): Promise<boolean> {
  if (units.some(unit => BOOT_TARGETS.includes(unit))) return true
  for (const unit of units) {
    if (seen.has(unit)) continue
    seen.add(unit)
    if (await leadToBoot(host, await pullersOf(host, unit), seen)) return true
  }
  return false
}

async function checkConditions(host: HostReader, unit: UnitFiles): Promise<Enablement> {
  let result: Enablement = { is: 'started' }
  for (const key of unit.keys.filter(one => /^(?:Condition|Assert|ExecCondition)/.test(one))) {
    const test = CONDITIONS[key.replace(/^(?:Condition|Assert)/, '')]
    for (const value of unit.lines(key)) {
      // A boot may create or remove files in other directories.
      const [, not, path] = /^(!?)(\/(?:etc|usr|opt)\/.*)/.exec(value) ?? []
      const isVisible = path !== undefined && (await isSeenByAll(host, path))
      if (test === undefined || !isVisible) {
        result = { is: 'unknown', why: `its start depends on ${key}=` }
      } else if (Boolean(await test(host, path)) === (not === '!')) {
        const why = `${unit.name} has ${key}=${value}, which is not met`
        const remedy = `see ${cmd`systemctl cat ${unit.name}`}`
        return { is: 'held-back', obstacle: { why, files: [], remedy } }
      }
    }
  }
  return result
}

/** A file in a private directory looks missing to other users. */
async function isSeenByAll(host: HostReader, path: string): Promise<boolean> {
  const parent = path.replace(/\/+[^/]*$/, '')
  if (parent === '') return true
  const found = await host.stat(parent)
  return found === undefined ? isSeenByAll(host, parent) : (found.mode & 0o001) !== 0
}
