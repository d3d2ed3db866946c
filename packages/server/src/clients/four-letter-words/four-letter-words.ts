/**
 * The four-letter words (ZooKeeper 3.9 `FourLetterCommands`). A client sends one word to the client
 * port and gets a plain-text answer, and then the connection closes. `4lw.commands.whitelist` lists
 * the allowed words. The answers use ZooKeeper's exact text, because monitoring tools parse it.
 */
import { escapedLine, visibleText } from '@baton/runtime'
import type { DataTree } from '../../core/tree/data-tree.ts'
import { toHexString } from '../../core/requests/request.ts'
import { cnxnText, dumpText, type SessionTimes } from './connection-texts.ts'
import { computeTreeDigest } from './digest-listing.ts'
import type { FourLetterWord, WordAnswer } from '../../core/clients/first-bytes.ts'
import { javaDouble, type ServerMetrics } from '../../metrics/metrics.ts'
import { monitorValues } from '../../metrics/monitor-values.ts'
import type { ProcessFacts, Rows } from '../../metrics/process-facts.ts'
import type { ServerCnxn } from '../connections/server-cnxn.ts'
import type { ServerStatus } from '../../metrics/server-status.ts'
import { CnxnStatistics } from '../../metrics/statistics.ts'
import { listingText, pathsBySession, sessionsByPath } from './watch-listing.ts'

function summary(status: ServerStatus): string {
  const { metrics } = status
  const { latencies } = metrics
  const average = javaDouble(latencies.avg)
  return [
    `Latency min/avg/max: ${Math.floor(latencies.min)}/${average}/${Math.floor(latencies.max)}`,
    `Received: ${metrics.packetsReceivedCount}`,
    `Sent: ${metrics.packetsSentCount}`,
    `Connections: ${status.connectionCount}`,
    `Outstanding: ${status.outstandingCount}`,
    `Zxid: 0x${status.tree.lastProcessedZxid.toString(16)}`,
    `Mode: ${status.serverState}`,
    `Node count: ${status.tree.nodeCount}`,
    ...(status.quorum?.leader === undefined ? [] : [proposalSizes(metrics)]),
    '',
  ].join('\n')
}

function proposalSizes({ proposals }: ServerMetrics): string {
  const { lastBytes, minBytes, maxBytes } = proposals
  return `Proposal sizes last/min/max: ${lastBytes}/${minBytes}/${maxBytes}`
}

/** Returns Baton's additional last line of `srvr`, if the ensemble uses a host timeout. */
function hostTimeout({ quorum }: ServerStatus): string {
  const timeoutMs = quorum?.hostTimeoutMs ?? 0
  return timeoutMs > 0 ? `Host timeout: ${timeoutMs} ms\n` : ''
}

function head(status: ServerStatus): string {
  const readOnly = 'READ-ONLY mode; serving only read-only clients\n'
  const mode = status.serverState === 'read-only' ? readOnly : ''
  return `Zookeeper version: ${status.version}\n${mode}`
}

function mntr(status: ServerStatus): string {
  return monitorValues(status)
    .map(
      ({ name, value, isDecimal }) =>
        `zk_${escapedLine(name)}\t${isDecimal ? javaDouble(value) : value}\n`,
    )
    .join('')
}

function keyValueLines(rows: Rows): string {
  return rows.map(([key, value]) => `${key}=${escapedLine(String(value))}\n`).join('')
}

function membership({ quorum }: ServerStatus): string {
  return quorum === undefined ? '' : `membership: \n${visibleText(quorum.membership)}`
}

function* hashText(tree: DataTree): Generator<string> {
  const found = yield* computeTreeDigest(tree)
  if (found !== undefined) yield `${found.zxid.toString(16)}: ${found.digest}\n`
}

/** The server state that the four-letter words read, and that `crst` and `srst` reset. */
export interface WordSource {
  readonly status: ServerStatus
  readonly facts: ProcessFacts
  readonly tree: DataTree
  readonly cnxns: readonly ServerCnxn[]
  readonly sessions: SessionTimes
  /** ZooKeeper's trace mask. Baton stores and reports it, but does not trace anything. */
  readonly trace: { mask: bigint }
}

interface Word {
  readonly answer: (source: WordSource, argument: Buffer) => WordAnswer
  /**
   * The text that the server sends for this four-letter word while it is not serving clients. If
   * this is undefined, the server sends the word's normal answer even then.
   */
  readonly notServing: string | undefined
}

const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests\n'

function always(answer: Word['answer']): Word {
  return { answer, notServing: undefined }
}

function serving(answer: Word['answer'], notServing = NOT_SERVING): Word {
  return { answer, notServing }
}

/**
 * The answer to `srvr`. Baton adds a line for a full, hung or slow disk, for a tree that is not the
 * leader's, for overdue Kerberos tickets, and if a server that does not serve leads, has no data, or
 * receives the leader's snapshot. Baton's commands read them here, because `srvr` is the only word
 * that is allowed by default. A leader without clients adds its list, which no session can read.
 */
function srvr(status: ServerStatus): string {
  const disk = (status.isDiskFull ? 'Disk: full\n' : '') + (status.isDiskHung ? 'Disk: hung\n' : '')
  const wait = status.diskWaitMs === undefined ? '' : `Disk wait: ${status.diskWaitMs} ms\n`
  const tree = status.hasOtherTree ? 'Tree: differs\n' : ''
  const faults = disk + wait + tree + (status.areTicketsOverdue ? 'Tickets: overdue\n' : '')
  if (status.isServing) return head(status) + summary(status) + hostTimeout(status) + faults
  // Scripts take a line with `Mode` to mean that the server accepts clients.
  if (status.serverState === 'leader')
    return `${NOT_SERVING}Role: leader\n${faults}serverId=${status.quorum?.myId}\n${membership(status)}\n`
  const snapshot = status.isReceivingSnapshot ? 'Snapshot: receiving\n' : ''
  return NOT_SERVING + (status.isBlank ? 'Data: none\n' : '') + snapshot + faults
}

/** The handler of each four-letter word that needs the server's state. */
const words: Readonly<Record<Exclude<FourLetterWord, 'ruok'>, Word>> = {
  conf: serving(({ status }) => keyValueLines(status.configuration) + membership(status)),
  cons: serving(({ cnxns }) => `${cnxns.map(cnxn => `${cnxnText(cnxn)}\n`).join('')}\n`),
  crst: serving(({ cnxns }) => {
    for (const cnxn of cnxns) cnxn.statistics = new CnxnStatistics()
    return 'Connection stats reset.\n'
  }),
  dirs: serving(({ status }) => {
    const { dataBytes, logBytes } = status.directories
    return `datadir_size: ${dataBytes}\nlogdir_size: ${logBytes}\n`
  }),
  dump: serving(({ sessions, tree, cnxns }) => dumpText(sessions, tree, cnxns)),
  envi: always(({ status, facts }) => {
    const rows: Rows = [['zookeeper.version', status.version], ...facts.environment()]
    return `Environment:\n${keyValueLines(rows)}`
  }),
  gtmk: always(({ trace }) => String(trace.mask)),
  hash: serving(({ tree }) => hashText(tree)),
  isro: serving(({ status }) => (status.serverState === 'read-only' ? 'ro' : 'rw'), 'null'),
  mntr: serving(({ status }) => mntr(status)),
  srst: serving(({ status }) => {
    status.metrics.reset()
    return 'Server stats reset.\n'
  }),
  srvr: always(({ status }) => srvr(status)),
  stat: serving(({ status, cnxns }) => {
    const clients = cnxns.map(cnxn => `${cnxnText(cnxn, { isBrief: true })}\n`).join('')
    return `${head(status)}Clients:\n${clients}\n${summary(status)}`
  }),
  stmk: always(({ trace }, mask) => String((trace.mask = mask.readBigInt64BE(0)))),
  wchc: serving(({ tree }) => listingText(pathsBySession(tree), toHexString, escapedLine)),
  wchp: serving(({ tree }) => listingText(sessionsByPath(tree), escapedLine, toHexString)),
  wchs: serving(({ tree: { dataWatches } }) => {
    const { watcherCount, pathCount, size } = dataWatches
    return `${watcherCount} connections watching ${pathCount} paths\nTotal watches:${size}\n`
  }),
}

export function isWhitelisted(word: FourLetterWord, whitelist: ReadonlySet<string>): boolean {
  return whitelist.has('*') || whitelist.has(word)
}

/** Answers a four-letter word, or says that it is not in the whitelist. */
export function answerFourLetterWord(
  word: FourLetterWord,
  whitelist: ReadonlySet<string>,
  source: () => WordSource,
  argument: Buffer,
): WordAnswer {
  if (!isWhitelisted(word, whitelist)) {
    return `${word} is not executed because it is not in the whitelist.\n`
  }
  // Monitors send this word most often. Collecting the state would visit every connection.
  if (word === 'ruok') return 'imok'
  const row = words[word]
  const current = source()
  const refusal = current.status.isServing ? undefined : row.notServing
  return refusal ?? row.answer(current, argument)
}
