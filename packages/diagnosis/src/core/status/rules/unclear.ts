/** Status rules that report which information could not be obtained, and rules that only inform. */
import { isWebRefusal, WEB_REFUSAL_ADVICE } from '@baton/hadoop'
import { batonCmdOnOne, withSudo } from '@baton/hadoop/cluster-commands'
import { needsHost } from '@baton/zkfc'
import { aboutFencing, about } from '../../subjects.ts'
import { listDaemons } from '../evidence/daemons.ts'
import { causeOf, collectProofs, isBusy, listActive, valueOf, whyNot } from '../../facts/answers.ts'
import { adviseStatusOn, firewallOf } from '../advice/commands.ts'
import {
  describeDenials,
  isDenied,
  isSuperuser,
  isVerdictDenied,
  listDenials,
} from '../evidence/denials.ts'
import { findBlockedUploader } from '../evidence/evidence.ts'
import type { Answer, NameNodeFacts, NameserviceFacts } from '../../facts/facts.ts'
import type { Reasoned } from '../evidence/reasons.ts'
import { defineRules } from './rule.ts'
import { listCandidates } from '../takeover/candidates.ts'

/** These rules only inform, so no other command acts on them. */
const REMARK = { severity: 'notice', check: false, stopsSwitchover: false } as const

export const UNCLEAR_RULES = defineRules([
  {
    name: 'controllers-misconfigured',
    severity: 'unclear',
    check: false,
    stopsSwitchover: false,
    find: ({ misconfigured: why }) =>
      why === ''
        ? []
        : [
            {
              ...about('configuration'),
              why,
              remedy: 'correct it: no controller starts with this configuration',
              gist: 'the settings of this host for the coordination service cannot be used',
            },
          ],
  },
  {
    name: 'caller-denied',
    severity: facts => (isVerdictDenied(facts) ? 'unclear' : 'notice'),
    check: 'notice',
    stopsSwitchover: false,
    logs: 'none',
    find: facts => {
      if (listDenials(facts).length === 0) return []
      const gist = isVerdictDenied(facts) && { gist: 'this user may not check that' }
      const why = describeDenials(facts)
      return [{ ...about('caller'), why, remedy: facts.adviceOnRights, ...gist }]
    },
  },
  {
    name: 'election-not-told',
    logs: 'none',
    severity: 'unclear',
    check: 'notice',
    stopsSwitchover: false,
    find: facts =>
      facts.election?.kind !== 'withheld' ||
      facts.misconfigured !== '' ||
      isDenied(facts, facts.election)
        ? []
        : [
            {
              ...about('server'),
              why: `it does not say who holds the lock: ${facts.election.why}`,
              remedy: isSuperuser(facts.nameNodes)
                ? 'give this host the login that the controllers use for the coordination service, such as ha.zookeeper.auth'
                : facts.adviceOnRights,
              gist: 'the coordination service does not say who holds the lock',
            },
          ],
  },
])

const QUESTIONS = [
  ['health', 'health'],
  ['lastTxid', 'last txid'],
  ['safeMode', 'safe mode'],
] as const satisfies readonly (readonly [keyof NameNodeFacts, string])[]

function adviseOnMissingAnswer(
  facts: NameserviceFacts,
  { id, host }: NameNodeFacts,
  answer: Answer<unknown>,
): string {
  const cause = causeOf(answer)
  if (cause === 'denied') return facts.adviceOnRights
  if (cause === 'webTls')
    return `this command cannot see its DataNodes and its lag: ${WEB_REFUSAL_ADVICE[cause]}`
  if (isWebRefusal(cause)) {
    return `this command cannot see its DataNodes and its lag. If the NameNodes' user may not read /jmx either, ${WEB_REFUSAL_ADVICE[cause]}`
  }
  if (cause !== 'noWeb')
    return `check again. If this lasts, check ${firewallOf(facts, host)}, and the log of ${id}`
  const key = `dfs.namenode.http-address.${facts.nameservice}.${id}`
  const uploader = findBlockedUploader(facts, id)
  const upload = uploader ? `, and ${uploader.id} needs that port to upload its checkpoints` : ''
  return `this command cannot see its DataNodes and its lag${upload}. Set ${key} (or https-address) to its web port, because the default is that of Hadoop 3. If the key is right, check ${firewallOf(facts, host)}`
}

function withheld(questions: readonly string[], error: string): Reasoned {
  return { reason: { kind: 'withheld', questions, error } }
}

export const NOTICE_RULES = defineRules([
  {
    name: 'not-told',
    ...REMARK,
    isAboutSetup: true,
    find: facts =>
      facts.nameNodes
        .filter(
          ({ status, rightAddress }) =>
            status.kind === 'answered' && !isBusy({ status }) && rightAddress === undefined,
        )
        .flatMap(node => {
          const missing = QUESTIONS.filter(
            ([key]) => node[key].kind !== 'answered' && !isDenied(facts, node[key]),
          )
          const [first] = missing
          if (first === undefined) return []
          const why = whyNot(node[first[0]])
          const remedy = adviseOnMissingAnswer(facts, node, node[first[0]])
          const names = missing.map(([, name]) => name).join(' and ')
          const cause = causeOf(node[first[0]])
          // The advice for other causes differs between the NameNodes.
          const isShared = cause === 'denied' || isWebRefusal(cause)
          return {
            ...about('namenode', node.id),
            why: `could not get its ${names} (${why})`,
            remedy,
            ...(isShared &&
              withheld(
                missing.map(([key]) => key),
                why,
              )),
          }
        }),
  },
  {
    name: 'fencing-not-tried',
    ...REMARK,
    fencingSummary: 'configured, but not tested from here',
    find: facts =>
      listActive(facts).flatMap(({ id, fencing: { mistakes, failures, methods, hadoop } }) => {
        if (hadoop && valueOf(failures)?.length === 0 && methods.some(needsHost)) {
          const why =
            "Hadoop's controller has its own ssh client, which no rehearsal can try. At most the format of its keys was checked"
          const remedy = `on the host of ${id}, check that fuser is installed, and that authorized_keys has the key. Only a real failover proves more`
          return [{ ...aboutFencing(id), why, remedy }]
        }
        const { nameNodes, adviceOnRights } = facts
        const other = [...listCandidates(facts), ...nameNodes].find(node => node.id !== id)
        const isTried = failures.kind === 'answered' || collectProofs(nameNodes, id).length > 0
        // The finding about the denial has the same remedy.
        const lacksRight = nameNodes.some(({ health }) => isDenied(facts, health))
        if (isTried || lacksRight || mistakes.length > 0) return []
        const why = `the fencing methods have not been tested: ${failures.why}`
        const test = batonCmdOnOne('fence test')
        const there = other && adviseStatusOn(facts, other.host)
        const place = other && there === undefined ? 'this host' : 'the host of the standby'
        const remedy = !isSuperuser(nameNodes)
          ? `on ${place}: ${adviceOnRights}`
          : causeOf(failures) === 'wrongHost' && there !== undefined
            ? `${there}, which tests them from there`
            : `run ${facts.caller?.isOtherAccount ? withSudo('hdfs', test) : test} on ${place}: deploy/manual/fencing.md`
        return [{ ...aboutFencing(id), why, remedy }]
      }),
  },
  {
    name: 'service-not-told',
    ...REMARK,
    isAboutSetup: true,
    find: facts =>
      listDaemons(facts).flatMap(({ subject, node, answer }) =>
        node !== undefined || answer.kind !== 'withheld' || isDenied(facts, answer)
          ? []
          : [
              {
                subjects: [subject],
                why:
                  answer.cause === 'notAsked'
                    ? `it was not asked, because ${answer.why}`
                    : `it is running, but does not report its state: ${answer.why}`,
                remedy: 'nothing: the verdict does not depend on it',
                ...withheld(['state'], answer.why),
              },
            ],
      ),
  },
  {
    name: 'journalnode-not-checked',
    ...REMARK,
    isAboutSetup: true,
    find: ({ journalNodes = [] }) =>
      journalNodes.flatMap(({ address, answer }) => {
        const reason = valueOf(answer)?.unchecked
        if (reason === undefined) return []
        const why = `it counts as working, but a restart, a full disk or the files of another cluster would go unnoticed: ${reason}`
        const remedy =
          'check again. If this lasts, let this host and user read /jmx at dfs.journalnode.http-address (or https-address, with the stores in ssl-client.xml). A standby needs that port too, to download edits'
        return [{ ...about('journalnode', address), why, remedy, ...withheld(['metrics'], reason) }]
      }),
  },
  {
    name: 'manual',
    ...REMARK,
    find: ({ election, nameservice }) =>
      election !== undefined
        ? []
        : [
            {
              ...about('nameservice', nameservice),
              why: 'there is no automatic failover: dfs.ha.automatic-failover.enabled is not true',
              remedy: `for a manual failover, ${batonCmdOnOne('switchover')} makes the checks and prints the command. To set up controllers: "First start" in deploy/manual/install.md`,
            },
          ],
  },
])
