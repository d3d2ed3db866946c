import { Configuration } from '@baton/hadoop'
import { nodeClock } from '@baton/runtime/node'
import { expect, test, vi } from 'vitest'
import { PreconditionCheck } from './precondition-check.ts'

const createCheck = (text, examineDirectory, clock = nodeClock, entries = []) =>
  new PreconditionCheck({
    runtime: { clock },
    config: {},
    local: { conf: Configuration.fromEntries(entries) },
    others: [],
    access: { recent: { read: async () => ({ bean: { NameDirStatuses: text } }) } },
    servers: () => [],
    client: () => undefined,
    readBreadcrumb: async () => undefined,
    examineDirectory,
  })

test.each([
  ['{"active":{"/name":"IMAGE_AND_EDITS","/image":"IMAGE"}}', ['/name']],
  ['{"active":{"/name":{"toString":0}}}', []],
  ['{"active":null}', []],
  ['{"active":"EDITS"}', []],
  ['<html>', []],
])('if the web port names the directories %s, those with edits are %j', async (text, paths) => {
  const check = createCheck(text, async () => undefined)
  const { editDirectories } = await check.run()
  expect(editDirectories.inUse.map(({ path }) => path)).toEqual(paths)
})

test.each([
  ['a writable directory every 10 s', undefined, 3],
  ['an unwritable directory with each question', 'read-only file system', 30],
])('while the console asks every second, the controller checks %s', async (_, fault, count) => {
  let nowMs = 0
  const clock = Object.create(nodeClock, { now: { value: () => nowMs } })
  const examineDirectory = vi.fn(async () => ({ fault }))
  const check = createCheck('{"active":{"/name":"IMAGE_AND_EDITS"}}', examineDirectory, clock)
  for (; nowMs < 30_000; nowMs += 1000) await check.run()
  expect(examineDirectory).toHaveBeenCalledTimes(count)
})

test.each(['file:///shared/', 'file:/shared', '/shared'])(
  'the shared edits in %s are required, and their newest segment may still lack its header',
  async uri => {
    const text = '{"active":{"/name":"IMAGE_AND_EDITS","/shared":"EDITS"}}'
    const entries = [['dfs.namenode.shared.edits.dir', uri]]
    const check = createCheck(text, async () => ({ headerless: ['file'] }), nodeClock, entries)
    expect((await check.run()).editDirectories.inUse).toEqual([
      { path: '/name', isRequired: false, headerless: ['file'] },
      { path: '/shared', isRequired: true },
    ])
  },
)

const ONE_DIRECTORY = '{"active":{"/name":"IMAGE_AND_EDITS"}}'

test('a look at a directory that does not end in time is unanswered', async () => {
  const after = (_ms, run) => nodeClock.after(1, run)
  const clock = Object.create(nodeClock, { after: { value: after } })
  const check = createCheck(ONE_DIRECTORY, () => new Promise(() => {}), clock)
  expect((await check.run()).editDirectories).toBe('unanswered')
})

test('a directory that could not be examined stays so while the check rests', async () => {
  const examineDirectory = vi.fn(async () => undefined)
  const check = createCheck(ONE_DIRECTORY, examineDirectory)
  await check.run()
  expect((await check.run()).editDirectories.inUse).toMatchObject([{ isUnexamined: true }])
  expect(examineDirectory).toHaveBeenCalledOnce()
})
