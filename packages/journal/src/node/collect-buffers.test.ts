import { expect, test } from 'vitest'
import { bufferFlags } from './collect-buffers.ts'

test('the flag that Node 20 and Node 26 do not know is set only on Node 24', () => {
  const hasFlag = (version: string) => bufferFlags(version).join().includes('--scavenger-max')
  expect(['20.20.2', '24.24.0', '26.15.1'].filter(hasFlag)).toEqual(['24.24.0'])
})
