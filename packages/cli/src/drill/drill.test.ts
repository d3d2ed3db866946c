import { expect, test } from 'vitest'
import { run } from '../../test/test-io.ts'

test('baton drill refuses to simulate a power loss on a real cluster', async () => {
  const { rc, stderr } = await run(['drill', 'power-off', '-ns', 'mycluster'])
  expect(rc).toBe(2)
  expect(stderr).toContain('switch the host off yourself')
})
