import { Configuration } from '@baton/hadoop'
import { batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import { expect, test } from 'vitest'
import { unmarked } from '@baton/runtime'
import { advisingLogger } from './advising-logger.ts'
import { nameserviceOfJournal } from './journal-nameservice.ts'

test("a JournalNode's advice names the nameservice of the journal, and never guesses it", () => {
  const conf = Configuration.fromEntries([
    ['dfs.nameservices', 'a,b'],
    ['dfs.nameservice.id', 'a'],
    ['dfs.namenode.shared.edits.dir.b', 'qjournal://localhost:8485/second'],
  ])
  const lines = []
  const sink = { warn: (_, message) => lines.push(unmarked(message)), child: () => sink }
  const logger = advisingLogger(sink, conf, ({ journal }) => nameserviceOfJournal(conf, journal))
  for (const journal of ['second', 'third'])
    logger.child({ journal }).warn({}, `run ${batonCmdOnOne('switchover')}`)
  expect(lines).toEqual(['run baton switchover -ns b', 'run baton switchover -ns NAMESERVICE'])
})
