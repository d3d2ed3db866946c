import { SetupError } from '@baton/host/access/setup-error'
import { expect, test } from 'vitest'
import { Problems } from './problems.ts'

test('a single problem keeps its remedy', async () => {
  const error = new SetupError('input', 'it has a name:', 'leave out -ns')
  await expect(Problems.collect(() => Promise.reject(error))).rejects.toMatchObject({
    message: 'it has a name: leave out -ns',
    remedy: 'leave out -ns',
  })
})
