import { expect, test } from 'vitest'
import { InputError } from '@baton/runtime/command-errors'
import { Problems } from './problems.ts'

test('a single problem keeps its remedy', async () => {
  const error = new InputError('it has a name:', 'leave out -ns')
  await expect(Problems.collect(() => Promise.reject(error))).rejects.toMatchObject({
    message: 'it has a name: leave out -ns',
    remedy: 'leave out -ns',
  })
})
