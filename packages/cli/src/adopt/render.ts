import { dirname } from 'node:path'
import type { AdoptionPlan, Overview } from '@baton/setup'
import { table } from '../shared/io/print.ts'
import type { Page } from '../shared/io/text-page.ts'

export type Result = 'planned' | 'refused' | 'unchanged' | 'done' | 'failed'

const VERBS = { adopt: 'adds', undo: 'removes', update: 'writes', renew: 'replaces' }

export function overviewText({ host, daemons, next }: Overview, page: Page): string {
  const rows = daemons.map(({ part, software, pid, user, startedBy, isAdopted }) => [
    part,
    software === 'java' ? 'Java' : 'Baton',
    String(pid),
    user,
    startedBy === 'hand' ? 'a script or by hand' : startedBy,
    isAdopted ? 'yes' : 'no',
  ])
  const head = ['PART', 'SOFTWARE', 'PID', 'ACCOUNT', 'STARTED BY', 'ADOPTED']
  const listing =
    rows.length === 0 ? `No part of an HA cluster runs on ${host}.\n` : table([head, ...rows], page)
  const notes = daemons
    .filter(({ outdated }) => outdated.length > 0)
    .map(
      ({ part, outdated }) => `The adoption of ${part} is outdated: ${outdated.join(', and ')}.\n`,
    )
  return `${listing}${notes.length > 0 ? `\n${notes.join('')}` : ''}\nNext: ${next}\n`
}

/** Only a dry run lists every file. */
export function planLines(
  host: string,
  { isUndo, steps, refusals, warnings, joinedWarnings }: AdoptionPlan,
  { isDryRun, isBrief }: Readonly<Record<'isDryRun' | 'isBrief', boolean>>,
): readonly string[] {
  if (refusals.length > 0) {
    const reasons = refusals.flatMap(({ text, remedy, risk }) => [
      `- ${text}`,
      `  -> ${remedy}${risk === undefined ? '' : ` To continue anyway, add --accept ${risk}.`}`,
    ])
    return [`Nothing was changed on ${host}, for these reasons:`, ...reasons]
  }
  const notes = (isBrief ? joinedWarnings : warnings).map(text => `WARNING ${text}`)
  if (steps.length === 0) return [`Nothing to ${isUndo ? 'undo' : 'adopt'} on ${host}.`, ...notes]
  const describe = isDryRun ? listFiles : sumUpFiles
  const numbered = steps.flatMap(({ action, text, adoption }, at) => {
    const paths = adoption.files.map(({ path }) => path)
    const obsolete = action === 'undo' ? [] : (adoption.obsolete ?? [])
    const files = [...describe(VERBS[action], paths), ...describe('removes', obsolete)]
    return [`${at + 1}. ${text}`, ...files.map(line => `     ${line}`)]
  })
  const title = `The plan for ${host}${isDryRun ? '' : ' (--dry-run lists every file)'}:`
  return [...notes, ...(notes.length > 0 ? [''] : []), title, ...numbered, '']
}

function listFiles(verb: string, paths: readonly string[]): readonly string[] {
  return paths.map(path => `${verb} ${path}`)
}

/** Counts the files, and names the first two levels of their directories, such as /etc/systemd. */
function sumUpFiles(verb: string, paths: readonly string[]): readonly string[] {
  if (paths.length < 2) return listFiles(verb, paths)
  const places = new Set(paths.map(path => dirname(path).split('/', 3).join('/')))
  return [`${verb} ${paths.length} files below ${[...places].join(', ')}`]
}

export function planJson(
  host: string,
  plan: AdoptionPlan,
  result: Result,
  failure?: string,
): object {
  const steps = plan.steps.map(({ adoption: { part, unit, files }, text }) => ({
    part,
    text,
    unit,
    files: files.map(({ path }) => path),
  }))
  const refusals = plan.refusals.map(refusal => ({ ...refusal, kind: refusal.kind ?? 'other' }))
  return { host, steps, refusals, warnings: plan.warnings, result, failure }
}
