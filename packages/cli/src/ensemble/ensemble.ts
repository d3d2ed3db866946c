/** `baton ensemble`: shows the membership of an ensemble, and changes it without downtime. */
import { parseConnectString, ZooKeeperError } from '@baton/client'
import type { ZooKeeper } from '@baton/client'
import { sleep } from '@baton/runtime'
import { changedMembership, readQuorumText } from '@baton/server'
import type { QuorumVerifier, QuorumServer } from '@baton/server'
import { printJson, table } from '../shared/io/print.ts'
import { loadNearest } from '../shared/cluster/load-nearest.ts'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import { InputError, oneOf, type Given, type Run } from '../shared/command-line/own-command.ts'
import { storedCommand } from '../shared/stored-state/command.ts'
import { errorText } from '../shared/zookeeper/error-text.ts'
import { withSession } from '../shared/zookeeper/client-session.ts'
import {
  askEnsemble,
  askMember,
  behindBy,
  assessQuorum,
  describeQuorum,
  clientAddressText,
  servingIds,
  SILENT,
} from './members.ts'
import type { Ensemble, Member, ServerAccess } from './members.ts'

interface Options {
  readonly server?: string
  readonly authFile?: string
  readonly json?: true
}

const SYNC_MS_MAX = 600_000
const POLL_INTERVAL_MS = 1000

const SERVER_LINE = 'server.4=zk4:2888:3888;2181'

const COMMON = '[--server <host:port>,...] [--auth-file <file>] [--json]'
const CHANGE_HELP = `
The change is refused if no majority would be up afterwards. It is also refused if the ensemble survives
a failure now, but would not afterwards because servers are down. Any other change that leaves no server
to spare, such as from three servers to two, causes a warning.

The servers need reconfigEnabled=true. The command needs write access to /zookeeper/config, as the super
user or through the ACL of that znode. --auth-file names a file with scheme:auth lines, such as
digest:super:PASSWORD. The default of --server is ha.zookeeper.quorum from the configuration.
Exit code: 0 the membership was changed; 1 it was not, and the reason is printed; 2 for wrong arguments.`

const SHOW = storedCommand<Options>({
  name: 'ensemble show',
  usage: COMMON,
  help: `
Shows the current members of the ensemble, which of them vote, and how far each one is behind.

Examples:
  baton ensemble show
  baton ensemble show --server zk1:2181 --json | jq '.servers[]'

Exit code: 0 the ensemble would survive one more failure; 1 it would not, or no server answers;
2 for wrong arguments.`,
  run: async run => {
    return withClient(run, async (zk, reach) => {
      const ensemble = await askEnsemble(reach, zk)
      printEnsemble(run, ensemble)
      const { toleratesAnother } = assessQuorum(ensemble.list, servingIds(ensemble.members))
      return toleratesAnother ? EXIT.ok : EXIT.problem
    })
  },
})

const ADD = storedCommand<Options>({
  name: 'ensemble add',
  usage: `<server line> ${COMMON}`,
  help: `
Adds a server to a running ensemble. Start the new server first, with a zoo.cfg that lists the current
servers and itself. The command waits until the new server has all data, and then adds it.
If the server is already a member, the line changes its addresses or its role.

Examples:
  baton ensemble add '${SERVER_LINE}'
  baton ensemble add 'server.5=zk5:2888:3888:observer;2181'
  baton ensemble add 'server.5=zk5:2888:3888;2182'
${CHANGE_HELP}`,
  run: run => change(run, { joining: run.args[0], leaving: undefined }),
})

const REMOVE = storedCommand<Options>({
  name: 'ensemble remove',
  usage: `<id> ${COMMON}`,
  help: `
Removes a server from a running ensemble, if a majority remains. Stop that server afterwards.

Examples:
  baton ensemble remove 3
${CHANGE_HELP}`,
  run: run => change(run, { joining: undefined, leaving: run.args[0] }),
})

const REPLACE = storedCommand<Options>({
  name: 'ensemble replace',
  usage: `<id> <server line> ${COMMON}`,
  help: `
Replaces a server with a new one in a single step, so that the number of voters stays the same. Start the
new server first; the command waits until it has all data. Stop the old server afterwards.

Examples:
  baton ensemble replace 1 '${SERVER_LINE}'
${CHANGE_HELP}`,
  run: run => change(run, { joining: run.args[1], leaving: run.args[0] }),
})

const runSubcommand = oneOf('ensemble', { show: SHOW, add: ADD, remove: REMOVE, replace: REPLACE })

export const runEnsembleCommand: Run = (io, generic, showHelp) => {
  const [first] = generic.rest
  const isShow = first === undefined || (first.startsWith('-') && !/^--?h(elp)?$/.test(first))
  const rest = isShow ? ['show', ...generic.rest] : generic.rest
  return runSubcommand(io, { ...generic, rest }, showHelp)
}

// The functions below print the members of the ensemble.

function printEnsemble({ io, options }: Given<Options>, { list, members }: Ensemble): void {
  const present = servingIds(members)
  if (options.json === true) {
    return printJson(io, {
      version: `0x${list.version.toString(16)}`,
      ...assessQuorum(list, present),
      servers: members.map(member => ({
        id: member.sid,
        clients: clientAddressText(member),
        votes: member.votes,
        mode: member.mode ?? null,
        writesBehind: behindBy(member, members) ?? null,
        problem: member.problem ?? null,
      })),
    })
  }
  const rows = members.map(member => [
    String(member.sid),
    clientAddressText(member),
    member.votes ? 'votes' : 'observes',
    member.mode ?? (member.clients === undefined ? 'unknown' : 'down'),
    member.problem ?? behindText(behindBy(member, members)),
  ])
  io.stdout(table([['SERVER', 'CLIENTS', 'VOTE', 'STATE', 'DATA'], ...rows]))
  io.stdout(`\n${describeQuorum(list, present)}\n`)
}

function behindText(count: number | undefined): string {
  if (count === undefined) return 'from an earlier epoch'
  return count === 0 ? 'up to date' : `${count} writes behind`
}

// The functions below change the members of the ensemble with `reconfig`.

interface Asked {
  readonly joining: string | undefined
  readonly leaving: string | undefined
}

async function change(run: Given<Options>, { joining, leaving }: Asked): Promise<number> {
  const { io, options } = run
  return withClient(run, async (zk, reach) => {
    const before = await askEnsemble(reach, zk)
    if (leaving !== undefined && !before.list.servers.has(Number(leaving))) {
      throw new InputError(
        `server ${leaving} is not a member; the members are ${formatIds(before.list)}`,
      )
    }
    const asked = { joining, leaving, members: undefined }
    const after = changedMembership(before.list, asked, { version: 0, standaloneEnabled: false })
    if (typeof after === 'string')
      throw new InputError(`the new membership would be invalid: ${after}`)
    const joined = joining && readQuorumText(joining)?.servers.values().next().value
    // If the change adds a server with a new id, wait until that server has synced with the leader,
    // and query its state. If the change only edits the `server.N` line of an existing member,
    // neither step is needed, because `before.members` already has that member's state.
    const newOne = joined && !before.list.servers.has(joined.sid) ? joined : undefined
    if (newOne) await untilInSync(run, newOne, { ...before, reach })
    const members = [
      ...before.members,
      ...(newOne ? [await askMember(reach, newOne, undefined)] : []),
    ]
    checkQuorumAfterChange(run, before.list, after, members)
    await reconfigure(zk, before.list, { joining, leaving })
    const now = await askEnsemble(reach, zk)
    if (options.json !== true) {
      io.stdout(`The members are now ${formatIds(now.list)}.\n`)
      if (leaving !== undefined) io.stdout(`Server ${leaving} is no longer a member: stop it.\n`)
      io.stdout(
        'Also update the server lines in zoo.cfg on all servers. Otherwise a server that is switched ' +
          'back to ZooKeeper would start with the old membership.\n\n',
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
  { io }: Given<Options>,
  before: QuorumVerifier,
  after: QuorumVerifier,
  members: readonly Member[],
): void {
  const present = servingIds(members)
  const { hasQuorum, toleratesAnother } = assessQuorum(after, present)
  if (toleratesAnother) return
  const quorumText = `with the servers ${formatIds(after)}, ${describeQuorum(after, present)}`
  const isAvoidable =
    assessQuorum(before, present).toleratesAnother &&
    assessQuorum(after, after.voters).toleratesAnother
  if (hasQuorum && !isAvoidable) return io.stderr(`WARN: ${quorumText}\n`)
  const unasked = members.filter(({ clients }) => clients === undefined).map(({ sid }) => sid)
  const remedy =
    unasked.length === 0
      ? 'Start or remove the missing servers first'
      : `Server ${unasked.join(', ')} could not be queried: list the client address of each server in --server`
  throw new InputError(`nothing was changed: ${quorumText} ${remedy}`)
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
    const { data } = await zk.getConfig()
    const list = readQuorumText(String(data ?? ''))
    const holds = list === undefined ? '' : ` The members are still ${formatIds(list)}.`
    throw new InputError(`${REFUSALS[error.codeName] ?? errorText(error)}.${holds}`)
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
  { io, runtime }: Given<Options>,
  server: QuorumServer,
  { list, reach }: Ensemble & { readonly reach: ServerAccess },
): Promise<void> {
  const { clock } = runtime
  const endMs = clock.now() + SYNC_MS_MAX
  let lastState = ''
  for (;;) {
    const member = await askMember(reach, server, undefined)
    if (member.mode !== undefined && member.mode !== 'standalone') return
    if (member.clients === undefined) {
      throw new InputError(`server.${server.sid} has no client port: append ;2181 to the line`)
    }
    const state = member.problem ?? 'it runs in standalone mode'
    if (state === SILENT || state === 'it runs in standalone mode' || clock.now() >= endMs) {
      throw new InputError(
        `server ${server.sid} at ${clientAddressText(member)}: ${state}. Start it with a zoo.cfg that has its own ` +
          `line and those of the current servers (${formatIds(list)}), then run this again; nothing was changed`,
      )
    }
    if (state !== lastState) io.progress(`Waiting for server ${server.sid}: ${state}\n`)
    lastState = state
    await sleep(clock, POLL_INTERVAL_MS)
  }
}

function formatIds({ servers }: QuorumVerifier): string {
  return [...servers.keys()].sort((one, other) => one - other).join(', ')
}

// Connecting to the ensemble

const FALLBACK = 'localhost:2181'

async function withClient(
  given: Given<Options>,
  task: (zk: ZooKeeper, reach: ServerAccess) => Promise<number>,
): Promise<number> {
  const { server = (await configuredServers(given)) || FALLBACK, authFile } = given.options
  return withSession({ ...given, server, authFile }, (zk, runtime) =>
    task(zk, { runtime, named: parseConnectString(server).servers }),
  )
}

async function configuredServers({ io, ...generic }: Given<Options>): Promise<string | undefined> {
  const conf = await loadNearest(io, generic, () => {})
  return conf.getTrimmed('ha.zookeeper.quorum')
}
