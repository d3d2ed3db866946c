/** Runs kazoo's whole test suite, including locks, queues, leases, logins and lost connections. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { temporaryDirectory } from '../../../support/paths.ts'
import { installKazoo, runKazoo } from './kazoo-suite.ts'

const { path: directory, remove } = temporaryDirectory('kazoo-full')
afterAll(remove)

let fault: string | undefined
beforeAll(async () => {
  fault = await installKazoo(directory).catch((error: Error) => error.message)
})

test(
  "the whole test suite of the Python client kazoo passes against Baton's servers",
  { timeout: 1_900_000 },
  async ({ skip }) => {
    if (fault !== undefined) skip(fault)
    const { failed, passedCount, text } = await runKazoo(directory, ['--pyargs', 'kazoo.tests'])
    expect(failed, text).toEqual([])
    expect(passedCount, text).toBeGreaterThan(480)
  },
)
