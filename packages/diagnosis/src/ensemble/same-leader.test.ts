import { expect, test } from 'vitest'
import { followsSameLeader } from './same-leader.ts'

const clock = {
  after: (_, run) => {
    queueMicrotask(run)
    return () => {}
  },
}

const sessionAt = ensemble => ({
  lastZxidSeen: 0,
  async sync() {},
  async getConfig() {
    this.lastZxidSeen = ensemble.zxid
  },
})

function compare(ours, theirs) {
  return followsSameLeader(clock, sessionAt(ours), async task => {
    // The beginning and the end of a session are writes.
    theirs.zxid++
    return task(sessionAt(theirs)).finally(() => theirs.zxid++)
  })
}

test('a server of another ensemble is recognized, even if it happens to have the same zxid', async () => {
  const ours = { zxid: 10 }
  for (let zxid = 5; zxid < 15; zxid++) expect(await compare(ours, { zxid })).toBe(false)
  expect(await compare(ours, ours)).toBe(true)
})
