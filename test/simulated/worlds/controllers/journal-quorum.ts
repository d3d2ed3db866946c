import { Configuration } from '@baton/hadoop'
import { readJournalNodeConfig } from '@baton/journal'
import { simHttp } from '../journal/sim-http.ts'
import { startTestJournalNode } from '../../../../packages/journal/test/test-journal-node.ts'

/* Three JournalNodes on separate hosts, for the simulated worlds that need a journal. */
export const JOURNAL_HOSTS = ['j1', 'j2', 'j3']
const RPC_PORT = 8485
const HTTP_PORT = 8480
const EDITS_DIRECTORY = '/data'
const JOURNAL_ID = 'mycluster'
/** The configuration entry that points NameNodes to these JournalNodes. */
export const SHARED_EDITS = [
  'dfs.namenode.shared.edits.dir',
  `qjournal://${JOURNAL_HOSTS.map(host => `${host}:${RPC_PORT}`).join(';')}/${JOURNAL_ID}`,
]
/**
 * The number of bytes by which a JournalNode preallocates its edit log files. With the real value
 * of 1 MiB, a simulation would spend most of its time writing padding.
 */
const GROWTH_BYTES = 4 * 1024

/** Resolves once the JournalNode is serving. Rejects like `JournalNode.start`. */
export async function startJournalNode(name, runtime, entries = [], options = {}) {
  const conf = Configuration.fromEntries([
    ['dfs.journalnode.edits.dir', EDITS_DIRECTORY],
    ['dfs.journalnode.rpc-address', `${name}:${RPC_PORT}`],
    ['dfs.journalnode.http-address', `${name}:${HTTP_PORT}`],
    ['dfs.journalnode.enable.sync', 'false'],
    ['dfs.ha.tail-edits.in-progress', 'true'],
    ['dfs.journalnode.edit-cache-size.bytes', String(1024 * 1024)],
    ...entries,
  ])
  return startTestJournalNode({
    runtime,
    config: readJournalNodeConfig(conf),
    startHttp: simHttp(runtime.network),
    hostName: name,
    version: 'sim',
    growthBytes: GROWTH_BYTES,
    ...options,
  })
}

/**
 * Starts all three JournalNodes. Use it in simulations that inject no faults into the JournalNodes.
 */
export async function startJournalNodes(sim) {
  let started = 0
  for (const name of JOURNAL_HOSTS) {
    sim.host(name).spawn('journalnode', async runtime => {
      await startJournalNode(name, runtime)
      started += 1
    })
  }
  await sim.runUntil(() => started === JOURNAL_HOSTS.length)
}

/** Reads a JournalNode's file `last-writer-epoch` or `last-promised-epoch`. 0 means no epoch. */
export function epochOn({ disk }, which) {
  const file = `${EDITS_DIRECTORY}/${JOURNAL_ID}/current/last-${which}-epoch`
  return Number(new TextDecoder().decode(disk.peek(file)))
}
