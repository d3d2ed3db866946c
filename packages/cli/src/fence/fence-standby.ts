/**
 * `baton fence test --really`: fences a standby. The methods run in this process, with the rights of
 * its user. No daemon takes part, so nobody can request this over the network.
 */
import {
  judgeTestFence,
  standingOfJournalNodes,
  type FenceScope,
  type FenceVerdict,
} from '@baton/diagnosis/spare'
import { batonCmd } from '@baton/hadoop/cluster-commands'
import { needsHost } from '@baton/zkfc'
import { confirm, requireOffered } from '@baton/hadoop'
import { every, formatAddress, NetworkError, poll, sleep } from '@baton/runtime'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import { unlessInterrupted } from '../shared/io/cli-io.ts'
import { queryCluster, queryStatuses, withWatches } from '../shared/cluster/watches.ts'
import type { TestReport } from './test-report.ts'
import type { Subject, TestSite } from './test-subjects.ts'

/** A killed process with a large heap keeps its port open while the kernel frees its memory. */
const CLOSES_WITHIN_MS = 3_000
/** Where `/jmx` is closed, only an edit between two surveys shows that a JournalNode counts. */
const EDIT_WITHIN_MS = 3_000
const POLL_INTERVAL_MS = 100
/** Allows for one lost SYN. */
const CONNECT_TIMEOUT_MS = 2_000

export async function fenceStandby(
  site: TestSite,
  subject: Subject,
  report: TestReport,
): Promise<number> {
  const { io, conf } = site
  requireOffered(conf, ['rpc'])
  const scope = await judge(site, subject)
  if (!scope.ok) return report.conclude(EXIT.problem, `Nothing was fenced: ${scope.reason}`, scope)
  if (!(await confirm(io, buildQuestion(subject, scope.value)))) {
    return report.conclude(EXIT.problem, 'Nothing was fenced: you did not agree.')
  }
  const exitCode = await unlessInterrupted(io, signal => runMethods(site, subject, report, signal))
  const text = `Interrupted: ${subject.target.namenodeId} may have been fenced. See ${batonCmd('status')}.`
  return exitCode ?? report.conclude(EXIT.interrupted, text)
}

function buildQuestion({ target, trials }: Subject, { beside, assumptions }: FenceScope): string {
  const { namenodeId: id, nameserviceId, host } = target
  const others = [...beside, 'anything else there'].join(', ')
  return [
    `This really fences ${id}, a standby of ${nameserviceId}, with ${trials.map(one => one.method).join(', then ')}.`,
    `A method may switch off the host ${host}, and so stop ${others}.`,
    ...assumptions,
    'Make sure that each method addresses that host, and that you can switch it on again.',
    `${id} cannot take over until it has been started again.`,
    `Fence ${id}?`,
  ].join('\n')
}

async function runMethods(
  site: TestSite,
  subject: Subject,
  report: TestReport,
  signal: AbortSignal,
): Promise<number> {
  report.introduce(subject)
  for (const trial of subject.trials) {
    // The roles may have changed while the user thought, or while an earlier method ran.
    const again = await judge(site, subject)
    signal.throwIfAborted()
    if (!again.ok)
      return report.conclude(
        EXIT.problem,
        `Method ${trial.number} was not run: ${again.reason}`,
        again,
      )
    const { outcome } = await report.measure(subject, trial, async () => {
      const { ok, cause, output } = await trial.fence(signal)
      signal.throwIfAborted()
      return { outcome: ok ? 'succeeded' : 'failed', text: cause, output }
    })
    if (outcome !== 'succeeded') continue
    const scope =
      subject.hadoop && needsHost(trial.method)
        ? " That proves nothing for Hadoop's controller, which has its own ssh client."
        : ''
    const doubt = await findDoubt(site, subject)
    return doubt === undefined
      ? report.conclude(
          0,
          `${trial.method} has fenced ${subject.target.namenodeId}. Start it again: ${batonCmd('status')} says how.${scope}`,
        )
      : report.conclude(
          EXIT.problem,
          `${trial.method} reported success, but ${doubt}. Check what it has done, and see ${batonCmd('status')}.`,
        )
  }
  return report.conclude(
    EXIT.problem,
    `No method has succeeded. ${batonCmd('status')} shows whether the standby still runs.`,
  )
}

async function judge(site: TestSite, subject: Subject): Promise<FenceVerdict> {
  const { target, from, address } = subject
  const options = { conf: site.conf, beside: formatAddress(address) }
  let cluster = await queryCluster(site.io, options)
  if (cluster.nameservices.flatMap(standingOfJournalNodes).some(({ doubt }) => doubt)) {
    await sleep(site.runtime.clock, EDIT_WITHIN_MS)
    cluster = await queryCluster(site.io, { ...options, before: cluster })
  }
  const verdict = judgeTestFence(cluster, target)
  if (!verdict.ok || from !== undefined) return verdict
  const reason = `no controller on this host would fence ${target.namenodeId}. Run this on another NameNode's host.`
  return { ok: false, reason, nameservice: site.nameservice }
}

/** Compares a method's success with the cluster: the standby must be gone, and no other NameNode. */
async function findDoubt(site: TestSite, subject: Subject): Promise<string | undefined> {
  if (await staysOpen(site, subject))
    return `${subject.target.namenodeId} still accepts connections`
  const [status] = await withWatches(site.io, site.conf, site.nameservice, all =>
    queryStatuses(all),
  )
  return status?.nameNodes.some(({ state }) => state === 'active')
    ? undefined
    : 'no NameNode answers as active now'
}

function staysOpen(
  { runtime: { clock, network } }: TestSite,
  { address }: Subject,
): Promise<boolean> {
  const mayBeOpen = async (): Promise<boolean> => {
    try {
      const connection = await network.connect(address, { timeoutMs: CONNECT_TIMEOUT_MS })
      connection.destroy('the probe connection was accepted')
      return true
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error
      return error.code === 'ECONNRESET'
    }
  }
  return poll(mayBeOpen, {
    ...every(clock, POLL_INTERVAL_MS),
    // The last probe begins within the time.
    limitMs: CLOSES_WITHIN_MS - POLL_INTERVAL_MS,
    isDone: isOpen => !isOpen,
  })
}
