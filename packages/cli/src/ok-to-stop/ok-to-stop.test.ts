import { Configuration } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { describeWait } from './ok-to-stop.ts'

test('a waiting ok-to-stop gives a complete command for the active role, and no other remedy', () => {
  const conf = Configuration.fromEntries([['dfs.nameservices', 'a,b']])
  const active = { text: 'nn1 is active.', remedy: 'First run baton switchover', nameservice: 'b' }
  expect(describeWait(conf, { ...active, kind: 'active' })).toMatch(
    /^Waiting: nn1 is active\. First run baton .*switchover.* b\n$/,
  )
  const behind = { text: 'A JournalNode lags behind.', remedy: 'Wait.' }
  expect(describeWait(conf, behind)).toBe('Waiting: A JournalNode lags behind.\n')
})
