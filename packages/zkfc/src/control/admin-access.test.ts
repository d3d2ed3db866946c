import { silentLogger } from '@baton/runtime'
import { expect, test } from 'vitest'
import { AdminAccess } from './admin-access.ts'

const remote = { host: '10.0.0.1', port: 1 }

test.each([
  ['hdfs/a@R', { user: 'hdfs/b@R' }, true],
  ['hdfs', { user: 'joe' }, false],
  ['', { user: '' }, false],
  ['nn/a@R', { user: 'nn/a@R', principal: 'nn/a@R' }, true],
  ['nn/a@R', { user: 'nn', principal: 'joe@R' }, false],
])(
  'whether a controller that runs as "%s" admits the caller %j is %s',
  async (ownUser, caller, isAllowed) => {
    const access = new AdminAccess(ownUser, ' ', {}, { logger: silentLogger })
    const found = access.check({ ...caller, remote }).then(
      () => true,
      () => false,
    )
    expect(await found).toBe(isAllowed)
  },
)
