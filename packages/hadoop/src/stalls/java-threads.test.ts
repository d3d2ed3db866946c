import { expect, test } from 'vitest'
import { deadlockIn } from './java-threads.ts'

/** A thread as OpenJDK 17 prints it, without the lines that do not concern locks. */
const thread = (name: string, ...lines: string[]): string =>
  `"${name}" #12 prio=5 os_prio=0 cpu=0.49ms tid=0x00007f04e80ab970 nid=0x4444 waiting  [0x1]\n` +
  `   java.lang.Thread.State: BLOCKED\n\tat X.run(X.java:6)\n` +
  lines.map(line => `\t- ${line} (a java.lang.Object)\n`).join('')

const FOUND = `JNI global refs: 4, weak refs: 0


Found one Java-level deadlock:
=============================
"holder of "M"":
  waiting for ownable synchronizer 0x00000006874861a0, (a java.util.concurrent.locks.ReentrantReadWriteLock$FairSync),
  which is held by "editor"

"editor":
  waiting to lock monitor 0x00007f04540011a0 (object 0x00000006874863b0, a java.lang.Object),
  which is held by "holder of "M""

"waits for them":
  waiting for ownable synchronizer 0x00000006874861a0, (a java.util.concurrent.locks.ReentrantReadWriteLock$FairSync),
  which is held by "holder of "M""

Java stack information for the threads listed above:
===================================================
"editor":
	at X.run(X.java:6)
	- waiting to lock <0x00000006874863b0> (a java.lang.Object)

Found 1 deadlock.
`
const CYCLE =
  thread('editor', 'waiting to lock <0x00000006874863b0>') +
  thread(
    'holder of "M"',
    'parking to wait for  <0x00000006874861a0>',
    'locked <0x00000006874863b0>',
  )
const handler = (...lines: string[]): string => thread('IPC Server handler 3 on 8020', ...lines)

test('deadlocked threads are reported if an RPC handler waits for one of them', () => {
  const dump = CYCLE + handler('parking to wait for  <0x00000006874861a0>') + FOUND
  expect(deadlockIn(dump)).toEqual(['editor', 'holder of "M"'])
})

test('a deadlock is reported if an RPC handler waits for it through another thread', () => {
  const between = thread('between', 'waiting to lock <0x00000006874863b0>', 'locked <0xbee>')
  expect(deadlockIn(CYCLE + between + handler('waiting to lock <0xbee>') + FOUND)).toHaveLength(2)
})

test('no deadlock is reported if the thread dump has none, or if no RPC handler waits for the deadlocked threads', () => {
  const waits = thread('waits', 'waiting on <0xbee>', 'locked <0xbee>', 'waiting to lock <0xbad>')
  const idle = handler('parking to wait for  <0xbee>')
  expect(deadlockIn(CYCLE + waits + idle + FOUND)).toEqual([])
  expect(deadlockIn(CYCLE + handler('parking to wait for  <0x00000006874861a0>'))).toEqual([])
})
