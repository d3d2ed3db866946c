import { expect, test } from 'vitest'
import { awaitEqualStandby, removeZnode } from './cluster.ts'
import { Step } from './step.ts'

/** Runs a part of a step on a host where every command prints this, and fails. Returns its words. */
async function perform(work, stdout = '', plan = {}): Promise<string> {
  let [said, nowMs] = ['', 0]
  const host = {
    run: async () => ({ code: 1, stdout, stderr: '' }),
    processes: async () => [],
    stat: async () => undefined,
    now: () => nowMs,
    sleep: async ms => void (nowMs += ms),
  }
  const print = text => (said += text)
  const step = new Step({ host, plan, print, log() {}, login: {}, env: {}, interrupted: {} })
  return work(step).then(
    () => `${said}goes on`,
    error => `${said}fails: ${error.message}`,
  )
}

const UNREAD = { kind: 'unread', text: 'the DataNodes could not be compared: no list' }
const DIFFERS = { rule: 'standby-differs', why: 'nn2 checks no permissions' }
const status = (differences, findings = []) =>
  JSON.stringify({ nameservices: [{ findings, nameNodes: [{ id: 'nn2', differences }] }] })

test.each([
  ['fails', '', /fails: nn2 could not be compared with nn1/],
  ['reaches only one NameNode', status(undefined), /fails: nn2 could not be compared/],
  ['finds nn2 too busy', status([{ kind: 'other', isPending: true }]), /fails: nn2 could not be/],
  ['warns', status([{}], [DIFFERS]), /no permissions[^]*fails: nn2 would not serve the same HDFS/],
  ['cannot read a part', status([UNREAD]), /by hand: the DataNodes.*\ngoes on/],
  ['finds a harmless difference', status([{ kind: 'other' }]), /goes on/],
])('the step for the standby knows whether to go on if status %s', async (_, json, words) => {
  expect(await perform(awaitEqualStandby, json)).toMatch(words)
})

test.each([
  [['h3', 'h4', 'h5'], true],
  [['h1', 'h2', 'h3'], false],
])('with servers on %j, a znode that remains is reported: %s', async (serverHosts, isReported) => {
  const said = await perform(removeZnode, '', { host1: 'h1', host2: 'h2', serverHosts })
  expect(said.includes('could not be removed')).toBe(isReported)
})
