/**
 * Runs the part of kazoo's suite that covers common Python programs. `kazoo.full.test.ts` runs all
 * of it.
 */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { temporaryDirectory } from '../../../support/paths.ts'
import { installKazoo, runKazoo } from './kazoo-suite.ts'

const { path: directory, remove } = temporaryDirectory('kazoo')
afterAll(remove)

let fault: string | undefined
beforeAll(async () => {
  fault = await installKazoo(directory).catch((error: Error) => error.message)
})

test("the client tests of the Python library kazoo pass against Baton's servers", async ({
  skip,
}) => {
  if (fault !== undefined) skip(fault)
  const quick =
    'TestReconfig or (TestClient and not queuing and not update_host_list and not bad_argument)'
  const found = await runKazoo(directory, ['--pyargs', 'kazoo.tests.test_client', '-k', quick])
  expect(found.failed, found.text).toEqual([])
  expect(found.passedCount, found.text).toBeGreaterThan(50)
})
