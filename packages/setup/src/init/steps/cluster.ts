/** Asks and tells the cluster's daemons, with the commands that an operator would use. */
import type { StatusJson } from '@baton/diagnosis/status'
import { batonCmd } from '@baton/hadoop/cluster-commands'
import { cmd, isMajority, parseAddress } from '@baton/runtime'
import { processesOf } from '@baton/host/daemons/daemons'
import { CommandFailure } from '@baton/runtime/command-errors'
import type { Variables } from '../plan/machine.ts'
import { LOG, MERGED_DIRECTORY, type Result, type Step } from './step.ts'

/** `baton status` allows a standby 15 s to hear the DataNodes. */
const COMPARABLE_AFTER_MS = 20_000

export function baton(step: Step, words: readonly string[], more?: Variables): Promise<Result> {
  return step.asSuperuser(['baton', ...words], more)
}

/** Returns undefined if the command has printed no JSON. The log then has the reason. */
async function parseJsonOutput<T>(running: Promise<Result>): Promise<Partial<T> | undefined> {
  const { stdout } = await running
  return stdout.startsWith('{') ? (JSON.parse(stdout) as T) : undefined
}

export function hdfsOf({ given, plan }: Step): string {
  return given.hdfs ?? plan.hdfs
}

/** Runs a tool of the NameNode, whose output must not go to the log file of the daemon. */
export async function nameNodeTool(
  step: Step,
  words: readonly string[],
  more?: Variables,
): Promise<Result> {
  const variables = {
    ...step.plan.nameNodeVariables,
    HADOOP_LOGFILE: undefined,
    HADOOP_ROOT_LOGGER: undefined,
  }
  const BATON_TOOLS = await step.host.read(`${MERGED_DIRECTORY}/tools.env`)
  const script = 'eval "$BATON_TOOLS"; unset BATON_TOOLS; exec "$0" "$@"'
  const command = [hdfsOf(step), 'namenode', ...words]
  const ran = await step.asAccount(['bash', '-c', script, ...command], {
    ...variables,
    ...more,
    BATON_TOOLS,
  })
  return { ...ran, command }
}

/** A checkpoint may take an hour, but Hadoop 3.4's client gives up after two minutes by default. */
export function dfsadmin(
  step: Step,
  address: string,
  ...words: readonly string[]
): Promise<Result> {
  const patience = ['-Dipc.client.rpc-timeout.ms=0', '-Dipc.client.ping=true']
  return step.asSuperuser([
    hdfsOf(step),
    'dfsadmin',
    ...patience,
    '-fs',
    `hdfs://${address}`,
    ...words,
  ])
}

export async function zkcli(step: Step, ...words: readonly string[]): Promise<Result> {
  const { principal, keytab, quorum } = step.plan
  const path = `${step.given.scratch}/jaas.conf`
  const text = `Client { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="${keytab}" principal="${principal}"; };\n`
  const command = ['baton', 'zkcli', '-server', quorum, ...words]
  if (!principal) return step.run(command, { env: { ...step.given.env, CLIENT_JVMFLAGS: '' } })
  // The account's files name the keytab, so root must not read it.
  await step.host.write({ path, text, mode: 0o600, owner: step.given.login })
  return step.asAccount(command, { CLIENT_JVMFLAGS: `-Djava.security.auth.login.config=${path}` })
}

export async function hasZnode(step: Step, path: string): Promise<boolean> {
  return (await zkcli(step, 'stat', path)).code === 0
}

/** This znode exists while nn2 is installed. Closed ports do not tell a stopped nn2 from a removed one. */
export function standbyZnode({ plan }: Step): string {
  return `${plan.znode}/BatonInitStandby`
}

/** A killed run may have created the znode already. A znode that was there before is never taken over. */
export function createZnode(step: Step): Promise<void> {
  return step.once('znode', async () => {
    if (!(await hasZnode(step, step.plan.znode))) await step.mark('creating-znode')
    else if (await step.isDone('creating-znode')) return
    await step.say('Creating the znode for the election')
    const ran = await baton(step, ['zkfc', '-formatZK', '-nonInteractive'])
    if (ran.code !== 0) await step.unmark('creating-znode')
    await step.require(
      ran,
      `If the znode exists and no other cluster uses it, remove it with ${cmd`baton zkcli deleteall`}.`,
    )
  })
}

export async function ownsZnode(step: Step): Promise<boolean> {
  return (await step.isDone('znode')) || step.isDone('creating-znode')
}

/** The znode would stop a later conversion. HDFS is down now, so a failure must not end the step. */
export async function removeZnode(step: Step): Promise<void> {
  const { znode, quorum, serverHosts, host1, host2 } = step.plan
  if ((await zkcli(step, 'deleteall', znode)).code === 0) return
  // These servers have lost their majority, and the steps set their data aside.
  if (serverHosts.includes(host1) && serverHosts.includes(host2)) return
  await step.say(
    `The znode could not be removed. Run: ${cmd`baton zkcli -server ${quorum} deleteall ${znode}`}`,
  )
}

interface ListedSegment {
  readonly startTxId: number
  readonly endTxId: number
  readonly isInProgress?: boolean
}

interface ListedJournal {
  readonly writerEpoch?: number | null
  readonly isBlank?: boolean
  readonly segments?: readonly ListedSegment[]
}

async function listJournals(step: Step, more?: Variables): Promise<readonly ListedJournal[]> {
  type Listed = { readonly journalNodes: readonly ListedJournal[] }
  return (
    (await parseJsonOutput<Listed>(baton(step, ['journal', 'ls', '--json'], more)))?.journalNodes ??
    []
  )
}

function isFormatted({ writerEpoch }: ListedJournal): boolean {
  return typeof writerEpoch === 'number'
}

/**
 * True if a JournalNode has at most what `step convert` copies. The copy follows a checkpoint in safe
 * mode, so it is one finalized segment whose only txid marks its start. A NameNode leaves its segment
 * open, or ends it with a further txid. The epoch alone proves nothing: the copy takes epoch 1, but so
 * does a NameNode if the copy was killed after the format.
 */
function hasOnlyInitialEdits({ writerEpoch, segments }: ListedJournal): boolean {
  if (typeof writerEpoch !== 'number' || writerEpoch > 1 || segments === undefined) return false
  return (
    segments.length <= 1 &&
    segments.every(({ startTxId, endTxId, isInProgress }) => !isInProgress && endTxId === startTxId)
  )
}

function isUnused(journal: ListedJournal): boolean {
  return hasOnlyInitialEdits(journal) || journal.isBlank === true
}

/** Returns the JournalNodes that have the journal, and show that no NameNode has written to it. */
export async function journalsWithOnlyInitialEdits(step: Step): Promise<readonly ListedJournal[]> {
  return (await listJournals(step)).filter(hasOnlyInitialEdits)
}

/**
 * Says whether a NameNode may have been active with these JournalNodes. It writes to a majority, so
 * the result is undefined if no majority answers.
 */
export async function hasBeenActive(step: Step, more?: Variables): Promise<boolean | undefined> {
  const journals = await listJournals(step, more)
  const formatted = journals.filter(isFormatted)
  if (!formatted.every(hasOnlyInitialEdits)) return true
  const { length } = step.plan.journalHosts
  const unusedCount = journals.filter(isUnused).length
  if (unusedCount === length) return false
  // Once the edits were copied, a blank JournalNode may have lost its disk, and later edits with it.
  const wasCopied = formatted.length > 0 || (await step.isDone('sharing-edits'))
  return isMajority(wasCopied ? formatted.length : unusedCount, length) ? false : undefined
}

/** A forced format erases all JournalNodes, so each must show that it has only the copied edits. */
export async function mayFormatAgain(step: Step): Promise<boolean> {
  if ((await step.textOfMark('sharing-edits')) !== step.plan.id) return false
  return (await listJournals(step)).filter(isUnused).length === step.plan.journalHosts.length
}

/** True if the JournalNodes can only have what an unfinished `step convert` of this plan has copied. */
export async function isJournalOfEarlierAttempt(step: Step, more?: Variables): Promise<boolean> {
  if ((await step.textOfMark('sharing-edits')) !== step.plan.id) return false
  return (await hasBeenActive(step, more)) === false
}

export async function journalExists(step: Step, more?: Variables): Promise<boolean> {
  const { hasJournal, nameservice } = step.plan
  if (!hasJournal) return (await listJournals(step, more)).some(isFormatted)
  const [directory] = await step.directories('journal')
  return step.exists(`${directory}/${nameservice}/current/VERSION`)
}

/** A NameNode without HA calls itself active too, but has no controller. */
export async function isNn1Active(step: Step): Promise<boolean> {
  if (!(await step.listens(step.plan.controllerHost1, step.plan.controllerPort))) return false
  return (await baton(step, ['haadmin', '-getServiceState', 'nn1'])).stdout.trim() === 'active'
}

async function readStatus(step: Step): Promise<StatusJson | undefined> {
  type Listed = { readonly nameservices: readonly StatusJson[] }
  return (await parseJsonOutput<Listed>(baton(step, ['status', '--json'])))?.nameservices?.[0]
}

export async function isNn1Single(step: Step): Promise<boolean> {
  return (await readStatus(step))?.findings.some(({ rule }) => rule === 'without-ha') ?? false
}

/** Fails unless nn2 would serve the same HDFS. Without its controller, `status` never exits with 0. */
export async function awaitEqualStandby(step: Step): Promise<void> {
  const { host } = step
  await step.say('Comparing nn2 with nn1')
  const [running] = await processesOf(host, 'namenode')
  if (running)
    await host.sleep(Math.max(0, running.process.startedAtMs + COMPARABLE_AFTER_MS - host.now()))
  const { findings = [], differences } = await step.until(
    60,
    `nn2 could not be compared with nn1, or does not hear all DataNodes yet, so its controller was not started. See ${batonCmd('status')}, and ${LOG}. To do without the comparison, run: ${cmd`systemctl start baton-zkfc`}`,
    async () => {
      const status = await readStatus(step)
      const found = status?.nameNodes.find(({ id }) => id === 'nn2')?.differences
      return found && !found.some(({ isPending }) => isPending) && { ...status, differences: found }
    },
  )
  for (const { kind, text } of differences)
    if (kind === 'unread') await step.say(`Check this by hand: ${text}`)
  const serious = findings.filter(({ rule }) => rule === 'standby-differs')
  if (serious.length === 0) return
  for (const { why, remedy } of serious) step.given.print(`${why}\n  ${remedy}\n`, 'stderr')
  throw new CommandFailure(
    `nn2 would not serve the same HDFS as nn1, so its controller was not started. A DataNode that it lacks needs "step prepare". To accept the difference, run: ${cmd`systemctl start baton-zkfc`}`,
  )
}

export async function awaitBlocks(
  step: Step,
  address: string,
  remedy = 'Check that the DataNodes run.',
): Promise<void> {
  await step.say(`Waiting until the DataNodes have reported their blocks to ${address}`)
  const { host, port } = parseAddress(address)
  await step.until(1800, `${address} is still in safe mode. ${remedy}`, async () => {
    if (!(await step.runs('namenode')))
      throw new CommandFailure('The NameNode has exited. See its log.')
    if (!(await step.listens(host, port))) return false
    const wait = [hdfsOf(step), 'dfsadmin', '-fs', `hdfs://${address}`, '-safemode', 'wait']
    const { code } = await step.asSuperuser(['timeout', '60', ...wait])
    if (code === 124) await step.say(`Still waiting. ${remedy}`)
    return code === 0
  })
}

export async function awaitService(step: Step): Promise<void> {
  await step.until(300, `nn1 does not become active. ${batonCmd('status')} says why.`, () =>
    isNn1Active(step),
  )
  await awaitBlocks(step, `${step.plan.host1}:${step.plan.rpcPort}`)
}

export async function checkServing(step: Step, address: string): Promise<void> {
  const { code, stdout, text } = await dfsadmin(step, address, '-safemode', 'get')
  if (code !== 0) step.refuse(`The NameNode at ${address} does not answer: ${text}`)
  else if (!/\bOFF\b/.test(stdout)) {
    step.refuse(
      'The NameNode is in safe mode, which a restart would end. Wait until it has ended, or end it yourself.',
    )
  }
}

/** Returns the NameNode's address if a step has put its present process into safe mode. */
async function addressInOwnSafeMode(step: Step): Promise<string | undefined> {
  const [process, address] = (await step.textOfMark('safe-mode'))?.split(' ') ?? []
  return process === (await step.nameNodeProcess()) ? address : undefined
}

/** Leaves the NameNode in safe mode, so that nothing changes after the checkpoint. */
export async function checkpoint(step: Step, address: string): Promise<void> {
  await step.say('Writing a checkpoint')
  if (!(await addressInOwnSafeMode(step))) await checkServing(step, address)
  step.endChecks()
  await step.mark('safe-mode', `${await step.nameNodeProcess()} ${address}`)
  await step.require(dfsadmin(step, address, '-safemode', 'enter'))
  await step.require(dfsadmin(step, address, '-saveNamespace'))
}

/** Ends neither the operator's safe mode, nor that of a NameNode which still waits for its blocks. */
export async function leaveSafeMode(step: Step): Promise<void> {
  const address = await addressInOwnSafeMode(step)
  if (address) await step.require(dfsadmin(step, address, '-safemode', 'leave'))
  await step.unmark('safe-mode')
}
