/**
 * The questions that an operator can ask Baton, each with the step that a "yes" permits. Only writes
 * in the simulated world decide whether that step was harmless. Nothing here counts members.
 */
import { judgeStop, judgeTestFence } from '@baton/diagnosis/spare'
import { AnswerCache, NameserviceWatch, ServerSessions, unitsReader } from '@baton/diagnosis/status'
import { observeCluster } from '@baton/diagnosis/status'
import { Configuration } from '@baton/hadoop'
import { NAMESERVICE, RPC_PORT } from '../controllers/cluster-conf.ts'
import { RISKS } from '../controllers/risks.ts'
import { hostOf, siteEntries } from './layout.ts'
import type { Site } from './site.ts'

interface Answer {
  readonly isYes: boolean
  /** The answer rules the takeover out. One that is neither this nor a yes leaves it open. */
  readonly isNo?: boolean
  readonly text: string
  readonly remedies?: readonly string[]
}

interface Question {
  readonly name: string
  /** The answer should not depend on the host of the caller, which is `caller.host`. */
  readonly isOfAnyHost?: boolean
  ask(site: Site, caller): Promise<Answer>
  /** Takes the step, and resolves with the harm that it has done, if any. */
  act(site: Site, answer: string): Promise<string | undefined>
}

/** The result of a step whose harm the manual lists as a remaining risk. */
export const EXCUSED = `known limit: ${RISKS.serversCutOff}`
/** The JournalNodes and the health checks deny the second user. */
export const USERS = ['hdfs', 'operator']
/** By this time after a loss, a lease that depended on the lost daemons has expired. */
const AFTERMATH_MS = 5_000

function inspect(site, host, { user = 'hdfs', entries = [], beside = undefined }, conclude) {
  return site.run(host, async runtime => {
    const conf = Configuration.fromEntries([...siteEntries(site.files), ...entries])
    const options = { runtime, conf, localAddresses: [site.sim.host(host).ip], beside }
    const watch = await NameserviceWatch.create({
      ...options,
      nameservice: NAMESERVICE,
      sessions: new ServerSessions(runtime),
      hostCache: new AnswerCache(runtime.clock),
      readUnits: unitsReader(runtime, {}),
      user,
      environment: {},
    })
    return conclude(watch, options)
  })
}

export const statusOf = (site, caller) =>
  inspect(site, caller.host ?? 'client', caller, watch => watch.poll())
const survey = (site, host, caller) =>
  inspect(site, host, caller, (watch, options) => observeCluster([watch], options))

export async function obstaclesOn(site, host, caller = {}, named = []) {
  const view = await survey(site, host, caller)
  return judgeStop(view, { named, running: site.daemonsOn(host).map(({ part }) => part) }).obstacles
}

/** After `lose`, another NameNode must become active and take a write. */
async function tryTakeover(site, lose) {
  if (site.active === undefined) return 'no NameNode was active'
  lose(site.active)
  const isServed = await site.reaches(() => site.active && site.write(site.active))
  return isServed ? undefined : 'no NameNode took a write'
}

/** After `lose`, the active NameNodes and the servers of the active controller must take writes. */
async function tryStop(site, lose) {
  const { active } = site
  if (active === undefined) return 'no NameNode was active'
  const writers = site.nameNodesIn('active')
  lose()
  for (const host of writers) if (!(await site.write(host))) return `${host} took no write`
  if (!(await site.reaches(() => site.writeZnode(site.controllers.get(active).quorum))))
    return 'the coordination service took no write'
  await site.sim.runFor(AFTERMATH_MS)
  const isServed = await site.reaches(() => site.active && site.write(site.active))
  return isServed ? undefined : 'HDFS stopped taking writes'
}

const deniesTakeover = ({ survival }) => survival.startsWith('No standby can take over')

export const FORECAST: Question = {
  name: 'the forecast',
  isOfAnyHost: true,
  async ask(site, caller) {
    const { hostLoss, verdict, findings } = await statusOf(site, caller)
    return {
      isYes: ['covered', 'unfenced'].includes(hostLoss?.outcome),
      isNo: hostLoss ? hostLoss.outcome === 'nobody' : deniesTakeover(verdict),
      text: (hostLoss ?? verdict).text,
      remedies: [...findings, hostLoss].flatMap(one => one?.remedy ?? []),
    }
  },
  async act(site, answer) {
    const harm = await tryTakeover(site, active => site.sim.host(active).crash())
    return harm && areServersCutOff(site, /(h\d) takes over/.exec(answer)?.[1]) ? EXCUSED : harm
  },
}

/** True if a link is blocked between two running servers, neither of which is beside the standby. */
function areServersCutOff({ sim, daemons }: Site, standby: string | undefined): boolean {
  const hosts = daemons
    .filter(({ part, seat }) => part === 'server' && hostOf(seat) !== standby)
    .map(({ seat }) => sim.host(hostOf(seat)))
  return hosts.some(from => hosts.some(to => sim.network.blocked(from, to)))
}

const READINESS: Question = {
  name: 'can take over',
  isOfAnyHost: true,
  async ask(site, caller) {
    const { verdict } = await statusOf(site, caller)
    return { isYes: verdict.outcome === 'ready', isNo: deniesTakeover(verdict), text: verdict.text }
  },
  act: (site, answer) =>
    tryTakeover(site, active => {
      // The standby that the answer names has to do it, so the others must not step in.
      const named = /(h\d) can take over/.exec(answer)?.[1]
      const others = site.nameNodesIn('standby').filter(host => named && host !== named)
      for (const host of others) site.kill(host, 'zkfc')
      site.kill(active, 'namenode')
    }),
}

/** Without `part`, the whole host loses its power. */
export const okToStop = (host: string, part?: string): Question => ({
  name: `ok-to-stop ${part ?? 'all'} on ${host}`,
  async ask(site, caller) {
    const [obstacle] = await obstaclesOn(site, host, caller, part ? [part] : [])
    return {
      isYes: obstacle === undefined,
      text: obstacle?.text ?? 'OK',
      remedies: obstacle ? [obstacle.remedy] : [],
    }
  },
  act: site =>
    tryStop(site, () => {
      if (part === undefined) return site.sim.host(host).crash()
      for (const { seat } of site.daemonsOn(host)) site.kill(seat, part)
    }),
})

export const fenceTest = (host: string): Question => ({
  name: `fence test --really ${host}`,
  // Only the superuser may fence.
  async ask(site, { entries }) {
    const view = await survey(site, 'client', { entries, beside: `${host}:${RPC_PORT}` })
    const result = judgeTestFence(view, { nameserviceId: NAMESERVICE, namenodeId: host })
    return { isYes: result.ok, text: result.ok ? 'OK' : result.reason }
  },
  act: okToStop(host).act,
})

export function listQuestions(site: Site): Question[] {
  const runs = (host, part) => site.daemonsOn(host).some(daemon => daemon.part === part)
  return [
    FORECAST,
    READINESS,
    ...site.hosts.map(host => okToStop(host)),
    ...['journalnode', 'server'].flatMap(part =>
      site.hosts.filter(host => runs(host, part)).map(host => okToStop(host, part)),
    ),
    ...site.nameNodesIn('standby').map(fenceTest),
  ]
}

/** Returns a remedy that names a retired daemon, although a list that Baton can read lacks it. */
export async function findRemedyForRetired(site: Site, remedies: readonly string[]) {
  const lists = [site.files]
  for (const { seat, part } of site.daemons) {
    // A server tells its list only while it serves. The lists of JournalNodes and controllers decide nothing.
    const tells = part === 'server' ? await site.modeOf(seat) : part === 'namenode'
    if (tells) lists.push(site.filesOf(seat, part))
  }
  const isServed = await site.hasLeader()
  const known = site.retired.filter(({ seat, part }) =>
    part === 'server'
      ? (isServed ? lists : [site.files]).some(({ quorum }) => !quorum.includes(seat))
      : lists.some(({ journalNodes }) => !journalNodes.includes(seat)),
  )
  return remedies.find(remedy => known.some(({ seat }) => new RegExp(`\\b${seat}\\b`).test(remedy)))
}
