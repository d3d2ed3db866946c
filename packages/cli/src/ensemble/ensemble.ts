/** `baton ensemble`: shows the membership of an ensemble, and changes it without downtime. */
import { parseConnectString, ZooKeeperError } from '@baton/client'
import type { ZooKeeper } from '@baton/client'
import { every, poll, softwareText, UNKNOWN_SOFTWARE } from '@baton/runtime'
import { changedMembership, readQuorumText, readZooCfg } from '@baton/server'
import { readQuorumRule } from '@baton/server/membership'
import type { QuorumVerifier, QuorumServer } from '@baton/server'
import {
  askEnsemble,
  askMember,
  askJoiningServer,
  askStandalone,
  behindBy,
  assessQuorum,
  describeQuorum,
  modeOf,
  problemOf,
  judgeEnsemble,
  listPresentIds,
  toMembership,
} from '@baton/diagnosis/ensemble'
import type { ListedServer, Membership, QuorumState, ServerAccess } from '@baton/diagnosis/ensemble'
import { CommandFailure, UnusableArgument } from '@baton/runtime/command-errors'
import { printJson, table } from '../shared/io/print.ts'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import type { Invocation } from '../shared/command-line/invocation.ts'
import { errorText } from '../shared/zookeeper/error-text.ts'
import { withSession } from '../shared/zookeeper/client-session.ts'
import { findDefaultServers } from './default-servers.ts'
import { detectPage } from '../shared/io/text-page.ts'
import { printWarnings } from '../shared/io/cli-io.ts'

interface Options {
  readonly server?: string
  readonly zooCfg?: string
  readonly authFile?: string
  readonly json?: true
}

const SYNC_MS_MAX = 600_000
const POLL_INTERVAL_MS = 1000

/** `baton ensemble show`. */
export async function runShow(run: Invocation<Options>): Promise<number> {
  if (run.options.zooCfg !== undefined) return showByFile(run, run.options.zooCfg)
  return withClient(run, async (zk, reach) => {
    const config = await readConfig(zk)
    if (readQuorumRule(config) !== undefined) return show(run, await askEnsemble(reach, zk, config))
    const [address, ...others] = reach.named
    if (address === undefined || others.length > 0) {
      throw new CommandFailure(
        'several servers are named, but the one that answered is standalone:',
        'add the server.N lines to its zoo.cfg',
      )
    }
    return showStandalone(run, await askStandalone(reach, address))
  })
}

/** Asks the servers as `baton adopt` does, which needs neither a login nor a majority. */
async function showByFile(run: Invocation<Options>, path: string): Promise<number> {
  const { viewEnsemble } = await import('@baton/setup/probes/server')
  // The JVM flags that name a JAAS file or a key store may be known only to the server's unit.
  const { io, runtime } = run
  const config = await readZooCfg(runtime.disk, path, { environment: io.env, isForData: true })
  const [facts] = (await viewEnsemble(runtime, config)).nameservices
  const ensemble = facts && toMembership(facts)
  if (ensemble !== undefined) return show(run, ensemble)
  const [server, ...others] = facts?.coordinationServers ?? []
  if (server === undefined || others.length > 0)
    throw new CommandFailure(`the servers of ${path} do not run as an ensemble`)
  return showStandalone(run, { ...server, sid: 0, votes: true })
}

function show(run: Invocation<Options>, ensemble: Membership): number {
  printEnsemble(run, ensemble)
  const { list, members } = ensemble
  if (members.some(({ hasOtherTree }) => hasOtherTree)) return EXIT.problem
  const { hasQuorum, toleratesAnother } = judgeEnsemble(ensemble)
  // A single voter can survive no failure, so it is as healthy as it can be while it works.
  return toleratesAnother || (hasQuorum && list.voters.size === 1) ? EXIT.ok : EXIT.problem
}

function showStandalone(run: Invocation<Options>, member: ListedServer): number {
  const hasQuorum = problemOf(member) === undefined
  const summary = hasQuorum
    ? 'This is a single server. If it fails, nothing can be written.'
    : 'This is a single server, and it is not healthy.'
  printMembers(run, [member], { version: 0, hasQuorum, toleratesAnother: false, summary })
  return hasQuorum ? EXIT.ok : EXIT.problem
}

/** `baton ensemble add`. */
export function runAdd(run: Invocation<Options>): Promise<number> {
  return change(run, { joining: run.args[0], leaving: undefined })
}

/** `baton ensemble remove`. */
export function runRemove(run: Invocation<Options>): Promise<number> {
  return change(run, { joining: undefined, leaving: run.args[0] })
}

/** `baton ensemble replace`. */
export function runReplace(run: Invocation<Options>): Promise<number> {
  return change(run, { joining: run.args[1], leaving: run.args[0] })
}

// The functions below print the members of the ensemble.

function printEnsemble(run: Invocation<Options>, ensemble: Membership): void {
  const { list, members } = ensemble
  printMembers(run, members, { version: list.version, ...judgeEnsemble(ensemble) })
}

function printMembers(
  { io, options }: Invocation<Options>,
  members: readonly ListedServer[],
  { version, summary, ...quorum }: QuorumState & { version: number; summary: string },
): void {
  if (options.json === true) {
    return printJson(io, {
      version: `0x${version.toString(16)}`,
      ...quorum,
      servers: members.map(member => ({
        id: member.sid,
        clients: member.address,
        votes: member.votes,
        ...(member.isHere && { isOwn: true }),
        mode: modeOf(member) ?? null,
        writesBehind: behindBy(member, members) ?? null,
        problem: describeProblem(member) ?? null,
        software: member.software ?? UNKNOWN_SOFTWARE,
      })),
    })
  }
  const rows = members.map(member => [
    String(member.sid),
    member.address,
    member.votes ? 'votes' : 'observes',
    modeOf(member) ?? (member.isUnknown ? 'unknown' : 'down'),
    describeProblem(member) ?? describeData(member, members),
    softwareText(member.software ?? UNKNOWN_SOFTWARE),
  ])
  const head = ['SERVER', 'CLIENTS', 'VOTE', 'STATE', 'DATA', 'SOFTWARE']
  io.stdout(table([head, ...rows], detectPage(io)))
  io.stdout(`\n${summary}\n`)
  if (members.some(({ hasOtherTree }) => hasOtherTree)) io.stdout(OTHER_TREE_ADVICE)
}

const OTHER_TREE_ADVICE = `If the difference lasts for more than a minute, follow "When the servers' data differs" in deploy/manual/zookeeper.md.\n`

function describeProblem(member: ListedServer): string | undefined {
  return (
    problemOf(member) ?? (member.hasOtherTree ? "its data differs from the leader's" : undefined)
  )
}

function describeData(member: ListedServer, members: readonly ListedServer[]): string {
  if (member.leadsWithoutClients) return 'it serves no clients'
  const count = behindBy(member, members)
  if (count === undefined) return 'from an earlier epoch'
  return count === 0 ? 'up to date' : `${count} ${count === 1 ? 'write' : 'writes'} behind`
}

// The functions below change the members of the ensemble with `reconfig`.

interface Asked {
  readonly joining: string | undefined
  readonly leaving: string | undefined
}

async function change(run: Invocation<Options>, { joining, leaving }: Asked): Promise<number> {
  const { io, options } = run
  return withClient(run, async (zk, reach) => {
    const before = await askEnsemble(reach, zk, await readConfig(zk))
    if (leaving !== undefined && !before.list.servers.has(Number(leaving))) {
      throw new UnusableArgument(
        `server ${leaving} is not a member; the members are ${formatIds(before.list)}`,
      )
    }
    const asked = { joining, leaving, members: undefined }
    const result = changedMembership(before.list, asked, { version: 0, standaloneEnabled: false })
    if (!result.ok)
      throw new CommandFailure(`the new membership would be invalid: ${result.problem}`)
    const after = result.membership
    const joined = joining && readQuorumText(joining)?.servers.values().next().value
    // If the change adds a server with a new id, wait until that server has synced with the leader,
    // and query its state. If the change only edits the `server.N` line of an existing member,
    // neither step is needed, because `before.members` already has that member's state.
    const newOne = joined && !before.list.servers.has(joined.sid) ? joined : undefined
    if (newOne) await untilInSync(run, newOne, { ...before, reach })
    const members = [
      ...before.members,
      ...(newOne ? [await askJoiningServer(reach, zk, newOne)] : []),
    ]
    checkQuorumAfterChange(run, before.list, after, members)
    await reconfigure(zk, before.list, { joining, leaving })
    const now = await askEnsemble(reach, zk, await readConfig(zk))
    if (options.json !== true) {
      io.stdout(`The members are now ${formatIds(now.list)}.\n`)
      if (leaving !== undefined) io.stdout(`Server ${leaving} is no longer a member: stop it.\n`)
      io.stdout(
        'Also update the server lines in zoo.cfg on all servers, unless it names a dynamicConfigFile. ' +
          'Otherwise a server that is switched back to ZooKeeper would start with the old membership.\n\n',
      )
    }
    printEnsemble(run, now)
    return EXIT.ok
  })
}

/**
 * Checks a proposed membership of the ensemble. Throws if the running servers would not form a
 * quorum, or if one more server failure would then lose the quorum. The second problem causes only
 * a warning in two cases. One is a new membership that is too small to survive any failure, because
 * growing from one server to three must pass through two. The other is an ensemble that already
 * cannot survive a failure, because the operator must be able to repair it.
 */
function checkQuorumAfterChange(
  { io }: Invocation<Options>,
  before: QuorumVerifier,
  after: QuorumVerifier,
  members: readonly ListedServer[],
): void {
  const present = listPresentIds(members)
  const { hasQuorum, toleratesAnother } = assessQuorum(after, present)
  if (toleratesAnother) return
  const quorumText = `with the servers ${formatIds(after)}, ${describeQuorum(after, present)}`
  const isAvoidable =
    assessQuorum(before, present).toleratesAnother &&
    assessQuorum(after, after.voters).toleratesAnother
  if (hasQuorum && !isAvoidable) return printWarnings(io, [quorumText])
  const unasked = members.filter(({ address }) => address === '').map(({ sid }) => sid)
  const remedy =
    unasked.length === 0
      ? 'Start or remove the missing servers first'
      : `Server ${unasked.join(', ')} could not be queried: list the client address of each server in --server`
  throw new CommandFailure(`nothing was changed: ${quorumText}`, remedy)
}

async function reconfigure(
  zk: ZooKeeper,
  before: QuorumVerifier,
  { joining, leaving }: Asked,
): Promise<void> {
  try {
    await zk.reconfig({
      fromConfig: before.version,
      ...(joining === undefined ? {} : { joining: [joining] }),
      ...(leaving === undefined ? {} : { leaving: [Number(leaving)] }),
    })
  } catch (error) {
    if (!(error instanceof ZooKeeperError)) throw error
    const list = readQuorumText(await readConfig(zk))
    const holds = list === undefined ? '' : ` The members are still ${formatIds(list)}.`
    throw new CommandFailure(`${REFUSALS[error.codeName] ?? errorText(error)}.${holds}`)
  }
}

const REFUSALS: Readonly<Record<string, string>> = {
  noAuth: 'This login may not write /zookeeper/config (see --auth-file)',
  badVersion: 'Somebody else changed the membership in the meantime: check it, and try again',
}

/**
 * Waits until the joining server is connected to the leader as a non-voting member, which means
 * that it has received all data.
 */
async function untilInSync(
  { io, runtime }: Invocation<Options>,
  server: QuorumServer,
  { list, reach }: Membership & { readonly reach: ServerAccess },
): Promise<void> {
  const describe = (member: ListedServer) => problemOf(member) ?? 'it runs in standalone mode'
  let lastState = ''
  const member = await poll(() => askMember(reach, server), {
    ...every(runtime.clock, POLL_INTERVAL_MS),
    limitMs: SYNC_MS_MAX,
    isDone: one =>
      problemOf(one) === undefined || one.address === '' || one.answer.kind === 'silent',
    onWait: one => {
      const state = describe(one)
      if (state !== lastState) io.progress(`Waiting for server ${server.sid}: ${state}\n`)
      lastState = state
    },
  })
  if (problemOf(member) === undefined && modeOf(member) !== 'standalone') return
  if (member.address === '') {
    throw new UnusableArgument(
      `server.${server.sid} has no client port:`,
      'append ;2181 to the line',
    )
  }
  throw new CommandFailure(
    `server ${server.sid} at ${member.address}: ${describe(member)}.`,
    `Start it with a zoo.cfg that has its own line and those of the current servers (${formatIds(list)}), then run this again; nothing was changed`,
  )
}

function formatIds({ servers }: QuorumVerifier): string {
  return [...servers.keys()].sort((one, other) => one - other).join(', ')
}

// Connecting to the ensemble

async function readConfig(zk: ZooKeeper): Promise<string> {
  return String((await zk.getConfig()).data ?? '')
}

async function withClient(
  given: Invocation<Options>,
  task: (zk: ZooKeeper, reach: ServerAccess) => Promise<number>,
): Promise<number> {
  const { server = await findDefaultServers(given.io, given), authFile } = given.options
  const closing: Promise<void>[] = []
  const awaitLater = (one: Promise<void>): void => void closing.push(one)
  try {
    return await withSession({ ...given, server, authFile }, (zk, runtime, sasl) =>
      task(zk, { runtime, sasl, named: parseConnectString(server).servers, awaitLater }),
    )
  } finally {
    await Promise.all(closing)
  }
}
