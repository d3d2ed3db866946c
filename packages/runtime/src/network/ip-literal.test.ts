import { expect, test } from 'vitest'
import { isLoopback } from './ip-literal.ts'

test('isLoopback accepts localhost and loopback IP addresses, and no other host', () => {
  const loopback = ['localhost', '127.0.1.1', '::1', '0:0:0:0:0:0:0:1']
  expect([...loopback, '127.example.com', '128.0.0.1', '::'].filter(isLoopback)).toEqual(loopback)
})
