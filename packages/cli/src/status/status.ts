/**
 * `baton status`: shows the active NameNode, whether a failover would work, and what to do if not.
 */
import { EXIT_CODES, type StatusJson, type StallQuery } from '@baton/diagnosis/status'
import { requireOffered } from '@baton/hadoop'
import { sleep } from '@baton/runtime'
import { LogQuoter } from '@baton/host/logs/log-quoter'
import { INTERRUPTS, type CliIo } from '../shared/io/cli-io.ts'
import { loadNearest } from '../shared/cluster/load-nearest.ts'
import { identifyNameservices, requireNameNodes, routersAmong } from '../shared/cluster/routers.ts'
import { isSilent, listShown, updated, type Identified } from '../shared/cluster/routers.ts'
import type { Invocation } from '../shared/command-line/invocation.ts'
import { linesText, printJson } from '../shared/io/print.ts'
import { queryStatuses, withWatches } from '../shared/cluster/watches.ts'
import { detectPage } from '../shared/io/text-page.ts'
import { render } from '../shared/reports/render-status.ts'
import { LiveScreen } from './live-screen.ts'
import { renderBrief } from './render-brief.ts'
import { renderRouters } from './render-routers.ts'

const CANNOT_TELL = EXIT_CODES.cannotTell
/**
 * The exit codes of `baton status`, from worst to best. With several nameservices, the command
 * exits with the worst of their codes.
 */
const WORST_FIRST = [2, 3, 1, 0]
const POLL_INTERVAL_MS = 1_000

interface Options {
  readonly ns?: string
  readonly json?: true
  readonly verbose?: true
  readonly watch?: true
  readonly threadDump?: boolean
}

interface Report {
  readonly nameservices: readonly StatusJson[]
  /** Includes the silent nameservices that only may be Routers. */
  readonly routers: readonly Identified[]
}

type Query = (stalls: StallQuery) => Promise<Report>

export async function runStatus({ io, options, ...generic }: Invocation<Options>): Promise<number> {
  const site = await loadNearest(io, generic)
  requireOffered(site, ['rpc'])
  const show = options.watch ? watch : once
  // The verdict is the first line on the screen, so the notes about the login follow the status.
  const notes: Parameters<CliIo['stderr']>[] = []
  const loginIo: CliIo = options.watch ? io : { ...io, stderr: (...note) => void notes.push(note) }
  const identify = () => identifyNameservices(loginIo, site, options)
  try {
    const identified = await identify()
    // A nameservice that -ns names has a status of its own.
    const routers = options.ns === undefined ? listShown(site, identified) : []
    const conf = requireNameNodes(site, identified, options.ns)
    const quoter = new LogQuoter(io, conf)
    const latest = options.watch ? refreshing(routers, identify) : () => routers
    return await withWatches(loginIo, conf, options.ns, watches => {
      const query: Query = async stalls => ({
        nameservices: await quoter.quoteAll(watches, await queryStatuses(watches, stalls)),
        routers: latest(),
      })
      return show(io, query, options)
    })
  } finally {
    for (const [text, fields] of notes) io.stderr(text, fields)
  }
}

/** Returns the latest answers of the Routers and asks again, so that a silent Router delays no status. */
function refreshing(
  first: readonly Identified[],
  ask: () => Promise<readonly Identified[]>,
): () => readonly Identified[] {
  let latest = first
  let isAsking = false
  return () => {
    if (latest.length === 0 || isAsking) return latest
    isAsking = true
    void ask().then(all => {
      latest = updated(latest, all)
      isAsking = false
    })
    return latest
  }
}

function toJson({ nameservices, routers }: Report): object {
  const described = routersAmong(routers).map(one => ({
    nameservice: one.nameservice,
    isSilent: isSilent(one),
    members: one.members.map(({ id, address, isRouter = false, why = null }) => ({
      id,
      address,
      answers: isRouter,
      why,
    })),
  }))
  return { nameservices, ...(described.length > 0 && { routers: described }) }
}

function exitCodeOf({ nameservices: statuses }: Report): number {
  const codes = statuses.map(({ verdict }) => EXIT_CODES[verdict.outcome])
  return WORST_FIRST.find(code => codes.includes(code)) ?? CANNOT_TELL
}

async function once(
  io: CliIo,
  query: Query,
  { json, verbose, threadDump: mayDump = false }: Options,
): Promise<number> {
  const report = await query({ isPatient: true, mayDump })
  if (json) printJson(io, toJson(report))
  else io.stdout(linesText(formatStatuses(io, report, verbose)))
  return exitCodeOf(report)
}

/** Only a terminal gets the short form, because scripts read the output of a pipe. */
function formatStatuses(
  io: CliIo,
  { nameservices, routers }: Report,
  isVerbose = false,
): readonly string[] {
  const page = detectPage(io)
  const renderStatuses = isVerbose || page.columns === undefined ? render : renderBrief
  return [...renderStatuses(nameservices, page), ...renderRouters(routers, page)]
}

/**
 * Runs `baton status --watch`, which refreshes the status until a stop signal arrives. On a
 * terminal, the last status stays on the screen after the command exits.
 */
async function watch(
  io: CliIo,
  query: Query,
  { json, verbose, threadDump: mayDump = false }: Options,
): Promise<number> {
  const { clock } = await io.runtime()
  const over = new AbortController()
  const isOver = new Promise<undefined>(resolve => {
    over.signal.addEventListener('abort', () => resolve(undefined))
  })
  const cancel = io.onSignal(INTERRUPTS, () => over.abort())
  const screen = json || io.columns() === undefined ? undefined : new LiveScreen(io)
  let last: Report | undefined
  let printed = ''
  try {
    screen?.show(() => ['querying …'])
    while (!over.signal.aborted) {
      const asked = query({ isPatient: false, mayDump })
      const found = await Promise.race([asked, isOver])
      if (found === undefined) break
      last = found
      if (json) io.stdout(`${JSON.stringify(toJson(found))}\n`)
      else if (screen !== undefined) {
        screen.show(() => [...formatStatuses(io, found, verbose), '', footer(found)])
      } else if (printed !== (printed = fingerprint(found))) {
        io.stdout(`${footer(found)}\n${linesText(formatStatuses(io, found))}\n`)
      }
      if (!(await io.waitForReader(over.signal))) break
      await sleep(clock, POLL_INTERVAL_MS, over.signal)
    }
  } finally {
    cancel()
    screen?.close()
  }
  if (last === undefined) return CANNOT_TELL
  if (screen !== undefined) io.stdout(linesText(formatStatuses(io, last, verbose)))
  return exitCodeOf(last)
}

/**
 * Returns a string that is used to detect changes of the cluster's status. If its output goes to a
 * pipe, `baton status --watch` prints the status again only when this string changes. The string
 * covers the overall results and the problems found, but no txids or logs, which change all the time.
 */
function fingerprint({ nameservices, routers }: Report): string {
  const results = [nameservices.map(({ verdict, findings }) => [verdict, findings]), routers]
  return JSON.stringify(results, (key, value: unknown) => (key === 'logs' ? undefined : value))
}

function footer({ nameservices: [first] }: Report): string {
  return first === undefined
    ? ''
    : `updated at ${new Date(first.atMs).toISOString().slice(11, 19)} UTC`
}
