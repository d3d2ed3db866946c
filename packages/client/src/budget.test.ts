import { expect, test } from 'vitest'
import { Budget } from './budget.ts'
import { onAbort } from './on-abort.ts'

const settle = () => new Promise(resolve => setImmediate(resolve))

/** A budget of 4 requests and 1 MB, on a client whose requests last until the test ends them. */
function open() {
  const unanswered = []
  const started: string[] = []
  const budget = new Budget({
    limit: { count: 16, bytes: 4_000_000 },
    load: () => ({
      count: unanswered.length,
      bytes: unanswered.reduce((sum, { bytes }) => sum + bytes, 0),
    }),
    replyBytes: () => 0,
    onGiveUp: ({ signal }, give) =>
      signal === undefined ? () => {} : onAbort(signal, () => give({ kind: 'aborted' })),
  })
  const send = (name: string, bytes: number) => {
    started.push(name)
    return new Promise((resolve, reject) => unanswered.push({ bytes, resolve, reject }))
  }
  /** Starts one bulk operation with a request for each letter, and returns how it has ended. */
  const run = (letters: string, { bytes = 0, ...options } = {}) =>
    budget
      .each([...letters], name => send(name, bytes), options)
      .then(
        () => 'done',
        error => error.codeName ?? error.message,
      )
  const answer = async (count: number, error?: Error) => {
    for (let done = 0; done < count; done += 1) {
      const { resolve, reject } = unanswered.shift()
      if (error === undefined) resolve()
      else reject(error)
      await settle()
    }
  }
  return { budget, run, answer, started: () => started.join('') }
}

test('operations share the limit on requests, take turns, and let an urgent one go first', async () => {
  const { run, answer, started } = open()
  const ended = [run('aaaaaaa'), run('bb'), run('L', { isUrgent: true })]
  expect(started()).toBe('aaaa')
  await answer(10)
  expect(started()).toBe('aaaaLababa')
  expect(await Promise.all(ended)).toEqual(['done', 'done', 'done'])
})

test('a request that is larger than the budget runs alone', async () => {
  const { run, answer, started } = open()
  void run('ab', { bytes: 2_000_000 })
  void run('c')
  expect(started()).toBe('a')
  await answer(1)
  expect(started()).toBe('ab')
  await answer(1)
  expect(started()).toBe('abc')
})

test('an operation that fails, throws or is aborted starts no more, and returns its budget', async () => {
  const { budget, run, answer, started } = open()
  const controller = new AbortController()
  const ended = [run('aaaaaa'), run('b', { signal: controller.signal })]
  controller.abort()
  expect(await ended[1]).toBe('requestTimeout')
  await answer(4, new Error('connection lost'))
  expect(await ended[0]).toBe('connection lost')
  await expect(budget.each(['{'], text => JSON.parse(text))).rejects.toThrow(SyntaxError)
  void run('cccccc')
  expect(started()).toBe('aaaacccc')
})
