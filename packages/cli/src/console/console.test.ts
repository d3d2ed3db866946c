import { expect, test } from 'vitest'
import { run } from '../../test/test-io.ts'

test('a mistyped port is not taken for a host', async () => {
  const ran = await run(['console', '--http', '8080x'])
  expect(ran).toMatchObject({ rc: 2, stderr: expect.stringContaining('"8080x" is no port') })
})
