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

test.each([
  ['an administrator with a ticket', { user: 'ann', principal: 'ann@R' }, false, true],
  ['another user with a ticket', { user: 'root', principal: 'root@R' }, false, false],
  ["a caller who claims an administrator's name", { user: 'ann' }, false, false],
  ["a caller who claims the controller's name", { user: 'hdfs' }, false, false],
  ['a caller who claims to be root', { user: 'root' }, false, false],
  ['root on this host', { user: 'root' }, true, true],
  ["the controller's account on this host", { user: 'hdfs' }, true, true],
  ['a local service that acts for a guest', { user: 'guest' }, true, false],
])('the output of scripts and %s', async (_, caller, isOwn, maySee) => {
  const localProcesses = { isOwnConnection: async () => isOwn }
  const access = new AdminAccess(
    'hdfs',
    'ann',
    { isInAny: () => false },
    { logger: silentLogger, localProcesses },
  )
  expect(await access.maySeeOutput({ ...caller, remote })).toBe(maySee)
})
