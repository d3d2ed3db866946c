import { expect, test } from 'vitest'
import { run } from '../../test/test-io.ts'

test('the power-off drill is refused on a real cluster', async () => {
  const { rc, stderr } = await run(['drill', 'power-off', '-ns', 'mycluster'])
  expect(rc).toBe(2)
  expect(stderr).toContain('switch the host off yourself')
})
