import { expect, test, vi } from 'vitest'
import { putDropIn } from './name-node.ts'

test('a drop-in has the same text as one that is already installed, without the marks of commands', async () => {
  const put = vi.fn()
  await putDropIn({ files: { put } }, 'namenode.service', ['[Service]'])
  expect(put.mock.calls[0][0].text).toBe('# Written by the steps of baton init.\n[Service]\n')
})
