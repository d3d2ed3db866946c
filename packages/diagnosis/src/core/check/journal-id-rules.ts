/** Compares the journal id in this host's files with what the running JournalNodes have. */
import { effectiveKey } from '@baton/hadoop'
import { batonCmd } from '@baton/hadoop/cluster-commands'
import { majorityOf } from '@baton/runtime'
import type { StatusJson } from '../status/verdict/status.ts'
import { named } from '../subjects.ts'
import type { Running } from './facts.ts'
import type { Found, Rule } from './findings.ts'
import { findFilesThatSet, nameNodesOf } from './name-nodes.ts'

const KEY = 'dfs.namenode.shared.edits.dir'

export const JOURNAL_ID_RULES: readonly Rule<Running>[] = [
  {
    name: 'unknown-journal',
    severity: 'error',
    find: ({ site, statuses }) =>
      statuses
        .filter(one => lacksJournal(one) && wasEverActive(one))
        .map(status => ({
          ...describeJournal(site, status),
          remedy: `write the id that the directory in dfs.journalnode.edits.dir has on the JournalNodes. If the id is right, ${batonCmd('status')} says how to get their data back`,
          never: 'format a NameNode or the JournalNodes: this nameservice has been in use',
        })),
  },
  {
    name: 'journal-not-formatted',
    severity: 'notice',
    find: ({ site, statuses }) =>
      statuses
        .filter(one => lacksJournal(one) && !wasEverActive(one))
        .map(status => ({
          ...describeJournal(site, status),
          remedy:
            'nothing, if the cluster is not formatted yet. Otherwise compare the id with the directories in dfs.journalnode.edits.dir on the JournalNodes',
        })),
  },
]

/** True if a majority answers without the journal, and no JournalNode has it. */
function lacksJournal({ journalNodes }: StatusJson): boolean {
  const answering = journalNodes.filter(({ silence }) => silence === undefined)
  if (answering.length === 0 || answering.some(({ lastTxid }) => lastTxid !== null)) return false
  return answering.length >= majorityOf(journalNodes.length)
}

/** After a return to a single NameNode, the traces of the former pair prove nothing. */
function wasEverActive({ nameNodes, namedNodes }: StatusJson): boolean {
  if (nameNodes.some(({ isWithoutHa }) => isWithoutHa)) return false
  return nameNodes.some(({ state }) => state === 'active') || namedNodes.length > 0
}

function describeJournal(
  { conf }: Running['site'],
  { nameservice }: StatusJson,
): Omit<Found, 'remedy'> {
  const node = nameNodesOf(conf).find(({ nameserviceId }) => nameserviceId === nameservice)
  const id = node?.conf.getTrimmed(KEY)?.replace(/^.*\//, '')
  const key = effectiveKey(conf, KEY, nameservice)
  const why = `the running JournalNodes have no journal with the id "${id}"`
  const journal = named([{ nameservice, kind: 'journalnode', id: null, host: null }])
  return { ...journal, key, files: findFilesThatSet(conf, key), why }
}
