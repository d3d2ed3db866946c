/** `baton history` and `baton explain`: show which NameNode became active when, and why. */
import { commandCompleter, getNameServiceIds, completeFields } from '@baton/hadoop'
import type { Configuration } from '@baton/hadoop'
import { batonCmd, inBackticks } from '@baton/hadoop/cluster-commands'
import { actionIn, listStalls, roleChanges, type AutomaticAction } from '@baton/zkfc'
import { collectEvents, type Collected } from '@baton/diagnosis/history/collect-events'
import { printWarnings, type CliIo } from '../shared/io/cli-io.ts'
import { GIVE_CONF, missingConfigurationHint } from '../shared/cluster/load-configuration.ts'
import { loadNearest } from '../shared/cluster/load-nearest.ts'
import { skipRouters } from '../shared/cluster/routers.ts'
import { problemOfNameservice } from '../shared/cluster/named-nameservice.ts'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import type { Handler, Invocation } from '../shared/command-line/invocation.ts'
import { linesText, printJson } from '../shared/io/print.ts'
import { queryStatusOnce } from '../shared/cluster/query-once.ts'
import { wantsScriptOutput } from '../shared/cluster/script-output.ts'
import { adviseAfter } from './advice.ts'
import { askControllers, describeGaps, type Asked } from './ask-controllers.ts'
import { renderChange } from './render-change.ts'
import { renderHistory, renderStalls, timeText, type Numbered } from './render-history.ts'
import { explainWhyNot } from './why-not-now.ts'
import { detectPage } from '../shared/io/text-page.ts'

interface Options {
  readonly ns?: string
  /** Returns the time of `--since`, which may be relative to the current time. */
  readonly since?: (nowMs: number) => number
  readonly limit?: number
  readonly json?: true
  readonly whyNot?: true
  readonly verbose?: true
}

interface Query {
  readonly ns: string | undefined
  readonly json: boolean
  /** Changes before this time, in ms since 1970, are not shown. */
  readonly since: number
  readonly limit: number
  readonly isWhyNot: boolean
  readonly isVerbose: boolean
  /** The change that `baton explain` describes. The newest change has the number 1. */
  readonly number: number
}

function toQuery(options: Options, [number = '1']: readonly string[], nowMs: number): Query {
  const { ns, json = false, limit = Number.POSITIVE_INFINITY, whyNot = false } = options
  const since = options.since?.(nowMs) ?? 0
  const isVerbose = options.verbose === true
  return { ns, json, since, limit, isWhyNot: whyNot, isVerbose, number: Number(number) }
}

type EventsAndAnswers = Collected & { readonly asked: readonly Asked[] }
type Show = (
  given: Query,
  collected: EventsAndAnswers,
  io: CliIo,
  conf: Configuration,
) => Promise<number>

export const runHistory: Handler<Options> = invocation => runWithEvents(invocation, list)
export const runExplain: Handler<Options> = invocation => runWithEvents(invocation, explain)

async function runWithEvents(
  { io, runtime, options, args, ...generic }: Invocation<Options>,
  show: Show,
): Promise<number> {
  const given = toQuery(options, args, runtime.clock.wallTime())
  const conf = await skipRouters(io, await loadNearest(io, generic), { ns: given.ns })
  const unknown = problemOfNameservice(conf, given.ns)
  if (unknown !== undefined) throw unknown
  await io.saveMemory('command')
  let asked: readonly Asked[] = []
  const collected = await collectEvents(conf, runtime, given.ns, {
    ask: async own => {
      asked = await askControllers(io, conf, given.ns, own)
      return asked.map(({ events }) => events)
    },
    wantsOutput: wantsScriptOutput(io),
  })
  const question = { ...given, hasSeveral: hasSeveralNameservices(conf, collected) }
  const isExplained = given.isWhyNot && (await explainWhyNot(io, conf, question, collected))
  const isEmpty = !isExplained && collected.events.length === 0
  if (isEmpty) for (const problem of collected.problems) io.stderr(`${problem}\n`)
  else printWarnings(io, collected.problems)
  if (isExplained) return EXIT.ok
  if (!isEmpty) return show(given, { ...collected, asked }, io, conf)
  io.stderr(linesText(describeGaps(asked)))
  const hasHadoops = asked.some(({ gap }) => gap?.isHadoops === true)
  if (collected.problems.length === 0 && !hasHadoops) {
    const whose = given.ns === undefined ? '' : ` for ${given.ns}`
    const problem = `no controller of this host has stored any events${whose} in ${collected.directories.join(' or ')}`
    const remedy =
      'Run this on the host of a NameNode. If its controller runs with -D baton.zkfc.state-dir=…, add the same option'
    io.stderr(`${problem}. ${remedy}\n`, { remedy })
    io.stderr(await missingConfigurationHint(io, generic), { remedy: GIVE_CONF })
  }
  return EXIT.problem
}

/** Numbers the changes of the active NameNode, newest first. */
function numbered({ events, nodes }: Collected): readonly Numbered[] {
  const changes = roleChanges(events, nodes).toReversed()
  return changes.map((change, at) => ({ number: at + 1, change }))
}

/** True if an id such as nn1 does not tell the reader which nameservice is meant. */
function hasSeveralNameservices(conf: Configuration, { events }: Collected): boolean {
  const own = conf.getTrimmedStrings('dfs.internal.nameservices')
  const configured = own.length > 0 ? own : getNameServiceIds(conf)
  const first = configured[0] ?? events[0]?.nameserviceId
  return configured.some(id => id !== first) || events.some(one => one.nameserviceId !== first)
}

/** Returns the attaches from before the first known change, under which they would be listed. */
function findEarlierActions(
  { events }: Collected,
  all: readonly Numbered[],
): readonly (AutomaticAction & { readonly nameserviceId: string })[] {
  const listed = new Set(all.flatMap(({ change }) => change.actions.map(({ atMs }) => atMs)))
  return events.flatMap(event => {
    const action = actionIn(event)
    const isEarlier = action?.kind === 'attach' && !listed.has(action.atMs)
    return isEarlier ? { ...action, nameserviceId: event.nameserviceId } : []
  })
}

async function list(
  { since, limit, json }: Query,
  collected: EventsAndAnswers,
  io: CliIo,
  conf: Configuration,
): Promise<number> {
  printWarnings(io, describeGaps(collected.asked))
  const all = numbered(collected)
  const found = all.filter(({ change }) => (change.actions.at(-1)?.atMs ?? change.at) >= since)
  const shown = found.slice(0, limit)
  const earlierActions = findEarlierActions(collected, all).filter(({ atMs }) => atMs >= since)
  const hasSeveral = hasSeveralNameservices(conf, collected)
  const earlier = earlierActions
    .map(
      ({ atMs, nameserviceId, text }) =>
        `${timeText(atMs)}  ${hasSeveral ? `${nameserviceId}: ` : ''}${text}\n`,
    )
    .join('')
  const stalls = listStalls(collected.events)
    .filter(({ atMs, durationMs, end }) => end === 'open' || atMs + durationMs >= since)
    .toReversed()
    .slice(0, limit)
    .map(one => completeFields(commandCompleter(conf, one.nameserviceId), one, ['advice']))
  if (json) {
    const changes = shown.map(({ number, change: { events: _, ...change } }) => ({
      number,
      ...change,
    }))
    printJson(io, { changes, earlierActions, stalls })
    return EXIT.ok
  }
  if (shown.length === 0) {
    const from = Math.max(since, collected.events[0]?.at ?? 0)
    io.stdout(`the active NameNode has not changed since ${timeText(from)} UTC\n${earlier}`)
    io.stdout(renderStalls(stalls, hasSeveral, detectPage(io)))
    return EXIT.ok
  }
  const { clock } = await io.runtime()
  const rows = await Promise.all(shown.map(one => withOutage(io, conf, one, all)))
  io.stdout(renderHistory(rows, hasSeveral, clock.wallTime(), detectPage(io)))
  const more = found.length - shown.length
  if (more > 0) io.stdout(`${more} older not shown: use --limit ${found.length} to see all\n`)
  else io.stdout(earlier)
  io.stdout(renderStalls(stalls, hasSeveral, detectPage(io)))
  return EXIT.ok
}

/**
 * If no NameNode is active now, adds the duration of this outage to the newest entry of the
 * failover history. To find out, this function queries the running daemons. The stored events are
 * not enough: they may show no active NameNode although a controller that stores no events has
 * taken over.
 */
async function withOutage(
  io: CliIo,
  conf: Configuration,
  one: Numbered,
  all: readonly Numbered[],
): Promise<Numbered> {
  const { nameserviceId, to } = one.change
  const newest = all.find(({ change }) => change.nameserviceId === nameserviceId)
  if (to !== undefined || one !== newest) return one
  const [status] = await queryStatusOnce(io, conf, nameserviceId)
  return status?.lastActive ? { ...one, outage: status.lastActive.outage } : one
}

async function explain(
  given: Query,
  collected: EventsAndAnswers,
  io: CliIo,
  conf: Configuration,
): Promise<number> {
  const { number } = given
  const changes = numbered(collected)
  const found = changes[number - 1]
  if (found === undefined) {
    const command = commandCompleter(conf, given.ns)(inBackticks(batonCmd('history')))
    io.stderr(`there is no change ${number}: ${command} lists only ${changes.length}\n`)
    return EXIT.problem
  }
  const { change } = found
  const controllerIds = new Set(
    collected.events
      .filter(({ nameserviceId }) => nameserviceId === change.nameserviceId)
      .map(({ namenodeId }) => namenodeId),
  )
  const asked = collected.asked.filter(one => one.nameserviceId === change.nameserviceId)
  const unanswered = asked.flatMap(({ namenodeId, gap }) => (gap === undefined ? [] : namenodeId))
  const complete = commandCompleter(conf, change.nameserviceId)
  const advice = adviseAfter(change, collected.events, unanswered).map(complete)
  const alone = `these are only the events of the controller of ${change.events[0]?.namenodeId}. For those of the others, run ${inBackticks(batonCmd('explain'))} on their hosts`
  const gaps = unanswered.length === 0 && controllerIds.size === 1 ? [alone] : describeGaps(asked)
  const page = detectPage(io)
  const isBrief = page.columns !== undefined && !given.isVerbose
  const hasSeveral = hasSeveralNameservices(conf, collected)
  if (given.json) printJson(io, { number, ...change, advice })
  else io.stdout(renderChange(change, { advice, gaps, isBrief, hasSeveral }, page, complete))
  return EXIT.ok
}
