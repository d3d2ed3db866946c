/** Queries a NameNode through HAServiceProtocol and its web port. */
import type { WebAccess, WebEndpoint } from '@baton/hadoop'
import {
  askServiceStatus,
  COMMON_KEYS,
  fetchCheckpoint,
  fetchDataNodeContact,
  fetchIsManual,
  fetchNameNodeSoftware,
  fetchNumber,
  fetchPendingReportCount,
  fetchSafeModeByRpc,
  fetchText,
  HAServiceProtocol,
  type IpcClient,
  isLockHeld,
  nameNodeAttribute,
  parseTxid,
  readBean,
  readStaleIntervalMs,
  RemoteException,
  revealBlocksFromFuture,
} from '@baton/hadoop'
import type { Clock } from '@baton/runtime'
import { mayProtectBlocks, type HaServiceTarget } from '@baton/zkfc'
import { toAnswer, CALL_LIMITS, NotInAnswer } from '../answer-of.ts'
import { askBean } from '../ask-bean.ts'
import {
  isActive,
  isStandby,
  valueOf,
  causeOf,
  isBusy,
  isLate,
  isRefused,
} from '../../core/facts/answers.ts'
import { ANSWER_WITHIN_MS, type DataNodeFacts, type NameNodeFacts } from '../../core/facts/facts.ts'
import type { AnswerCache } from '../answer-cache.ts'

export interface NameNodeTools {
  readonly client: IpcClient
  readonly clock: Clock
  readonly web: WebAccess
  readonly cache: AnswerCache
}

const UNHEALTHY = 'org.apache.hadoop.ha.HealthCheckFailedException'

export async function askNameNode(
  tools: NameNodeTools,
  target: HaServiceTarget,
): Promise<Pick<NameNodeFacts, 'status' | 'health' | 'lastTxid' | 'safeMode' | 'software'>> {
  const { cache } = tools
  const { namenodeId: id } = target.ref
  const web = { access: tools.web, url: target.web }
  const [state, health, lastTxid, safeMode, software, isLocked] = await Promise.all([
    cache.orLast(
      `state of ${id}`,
      askState(tools, target),
      last => last.kind !== 'answered' || isBusy({ status: last }),
    ),
    cache.orLastSilence(`health of ${id}`, toAnswer(askHealth(tools, target))),
    cache.orLastSilence(`txid of ${id}`, toAnswer(askLastTxid(tools, target))),
    cache.orLastSilence(`safe mode of ${id}`, askSafeMode(tools, target)),
    cache.orLast(`software of ${id}`, fetchNameNodeSoftware(web)),
    cache.orLast(`lock of ${id}`, isLockHeld(web), last => last !== false),
  ])
  const status: NameNodeFacts['status'] =
    isLocked && state.kind === 'answered'
      ? { ...state, value: { ...state.value, isBusy: true } }
      : state
  // A NameNode that starts may be too busy for its web port. After an exit, that port would refuse.
  const mayStart = isRefused(state) && causeOf(lastTxid) !== 'noWeb'
  const keep = <T>(key: string, found: T, isTold: boolean): Promise<T> => {
    if (isTold || !mayStart) cache.forget('webPort', one => one === key)
    return cache.reuse('webPort', key, async () => found)
  }
  const hasTxid = lastTxid.kind === 'answered' || causeOf(lastTxid) === 'starting'
  return {
    status,
    health,
    safeMode,
    lastTxid: await keep(`txid of ${id}`, lastTxid, hasTxid),
    software: await keep(`software of ${id}`, software, Boolean(software?.implementation)),
  }
}

/** Asks by RPC if the web port refuses. After a timeout, the status does not wait a second time. */
async function askSafeMode(
  tools: NameNodeTools,
  target: HaServiceTarget,
): Promise<NameNodeFacts['safeMode']> {
  const answer = await toAnswer(askInfo(tools, target, 'Safemode'))
  if (answer.kind === 'answered') {
    const web = { access: tools.web, url: target.web }
    return { kind: 'answered', value: await revealBlocksFromFuture(web, answer.value) }
  }
  if (isLate(answer)) return answer
  const value = await fetchSafeModeByRpc(tools.client, target.address, ANSWER_WITHIN_MS)
  return value === undefined ? answer : { kind: 'answered', value }
}

/** Says whether automatic failover is off in a running NameNode. A repair counts at once. */
export function askIsManual(
  { web, cache }: NameNodeTools,
  { ref, web: url }: HaServiceTarget,
): Promise<boolean | undefined> {
  const ask = () => fetchIsManual({ access: web, url }, ref)
  const read = async () => (await cache.reuse('isManual', ref.namenodeId, ask)) && ask()
  return cache.orLast(`failover at ${url}`, read())
}

function askStorage(
  { web: access, cache }: NameNodeTools,
  { web: url }: HaServiceTarget,
): Promise<Pick<NameNodeFacts, 'failedDirectories' | 'upgradeSinceMs'>> {
  const web = { access, url }
  return cache.reuseOrLast('storage', url, async () => {
    const [statuses = '', upgradeSinceMs] = await Promise.all([
      fetchText(web, nameNodeAttribute('NameNodeInfo', 'NameDirStatuses')),
      askRollingUpgrade(web, ANSWER_WITHIN_MS),
    ])
    const failed = /"failed":\{([^}]*)/.exec(statuses)?.[1] ?? ''
    return { failedDirectories: failed.match(/[^"]+(?=":)/g) ?? [], upgradeSinceMs }
  })
}

/** Returns when a rolling upgrade that is not finalized began. */
export async function askRollingUpgrade(
  web: WebEndpoint,
  withinMs: number,
): Promise<number | undefined> {
  const query = nameNodeAttribute('NameNodeInfo', 'RollingUpgradeStatus')
  const { bean } = await readBean(web, query, withinMs)
  const { startTime, finalizeTime } = (bean?.[query.attribute] ?? {}) as Record<string, unknown>
  return finalizeTime === 0 ? Number(startTime) : undefined
}

type Asked = Omit<NameNodeFacts, 'fencing'>

/** Asks what matters only in some states of the NameNodes. `recent` may reuse an earlier answer. */
export async function askDetails(
  tools: NameNodeTools,
  recent: WebAccess,
  target: HaServiceTarget,
  { node, all }: { readonly node: Asked; readonly all: readonly Asked[] },
): Promise<Partial<Asked>> {
  const { clock, cache } = tools
  const { conf, web: url } = target
  const web = { access: recent, url }
  const mayProtect = ({ safeMode, dataNodes }: Asked) =>
    mayProtectBlocks({ safeMode: valueOf(safeMode), dataNodes })
  const isCounted = isStandby(node) && all.filter(isActive).every(mayProtect)
  const isWitness =
    isActive(node) && valueOf(node.safeMode) === '' && all.some(one => valueOf(one.safeMode))
  const isFree = node.status.kind === 'answered' && !isBusy(node)
  const askCheckpoint = () => fetchCheckpoint(web, conf.read(COMMON_KEYS.checkpointPeriodMs), clock)
  const [pendingReportCount, missingBlockCount, checkpoint, storage] = await Promise.all([
    isCounted
      ? cache.orLast(
          `reports at ${url}`,
          fetchPendingReportCount(web),
          count => count === undefined,
        )
      : undefined,
    isWitness
      ? cache.orLast(`missing at ${url}`, fetchNumber({ access: tools.web, url }, MISSING))
      : undefined,
    isFree && isActive(node) && node.lastTxid.kind === 'answered'
      ? cache.orLast(`checkpoint at ${url}`, askCheckpoint())
      : undefined,
    isFree && node.software?.implementation === 'java' ? askStorage(tools, target) : undefined,
  ])
  return { ...storage, pendingReportCount, missingBlockCount, checkpoint }
}

const MISSING = nameNodeAttribute('NameNodeInfo', 'NumberOfMissingBlocks')
const BLOCK_COUNT = nameNodeAttribute('FSNamesystemState', 'BlocksTotal')

/** Queries the contact of each NameNode with the DataNodes. */
export async function askDataNodes(
  { web: access, cache }: Pick<NameNodeTools, 'web' | 'cache'>,
  targets: readonly Pick<HaServiceTarget, 'conf' | 'web'>[],
): Promise<readonly (DataNodeFacts | undefined)[]> {
  const ask = ({ conf, web: url }: (typeof targets)[number], mustList: boolean) =>
    cache.reuseOrLast('dataNodes', `${mustList ? 'list' : 'count'} at ${url}`, async () => {
      const web = { access, url }
      const contact = await fetchDataNodeContact(web, readStaleIntervalMs(conf), mustList)
      if (contact?.liveCount !== 0) return contact
      return { ...contact, blockCount: await fetchNumber(web, BLOCK_COUNT) }
    })
  const counted = await Promise.all(targets.map(target => ask(target, false)))
  if (!counted.some(contact => contact?.heardCount === 0)) return counted
  // If all DataNodes are down, another NameNode may go on counting them as fine for five minutes.
  // A failover would not help then, so the others have to list their last heartbeats.
  return Promise.all(
    targets.map(async (target, at) =>
      (counted[at]?.heardCount ?? 0) > 0 ? ask(target, true) : counted[at],
    ),
  )
}

export function askState(
  { client: ipc, clock, web: access }: NameNodeTools,
  target: HaServiceTarget,
): Promise<NameNodeFacts['status']> {
  const ports = { ...target, web: { access, url: target.web } }
  return toAnswer(askServiceStatus({ ipc, clock }, ports, ANSWER_WITHIN_MS))
}

async function askHealth({ client }: NameNodeTools, target: HaServiceTarget): Promise<string> {
  try {
    await client.call(target.healthAddress, HAServiceProtocol.monitorHealth, {}, CALL_LIMITS)
    return ''
  } catch (error) {
    const isAnswer = error instanceof RemoteException && error.className === UNHEALTHY
    if (!isAnswer) throw error
    return error.shortMessage
  }
}

/** Returns the last txid that the NameNode has written or, as a standby, applied. */
async function askLastTxid(tools: NameNodeTools, target: HaServiceTarget): Promise<number> {
  const txid = parseTxid(await askInfo(tools, target, 'JournalTransactionInfo'))
  if (txid === undefined) throw new NotInAnswer('it does not report its last txid')
  return txid
}

async function askInfo(
  { web }: NameNodeTools,
  target: HaServiceTarget,
  attribute: string,
): Promise<string> {
  const bean = await askBean(
    { access: web, url: target.web },
    nameNodeAttribute('NameNodeInfo', attribute),
  )
  return String(bean[attribute] ?? '')
}
