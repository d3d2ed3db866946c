/**
 * Returns the sorted names of the deadlocked threads in `dump`, which is the output of `jstack`. A
 * deadlock counts only if it blocks an RPC handler. Other deadlocks, for example between two
 * threads of a plugin, do not keep the NameNode from serving clients.
 */
export function deadlockIn(dump: string): readonly string[] {
  const [all = '', ...found] = dump.split(/\nFound (?:one|\d+) Java-level deadlocks?:$/m)
  const parts = found.map(text => text.split('Java stack information for the threads')[0] ?? '')
  const names = parts.flatMap(cycleIn)
  if (names.length === 0) return []
  const locks = parts.flatMap(text => matches(text, /(?:object|synchronizer) (0x[0-9a-f]+)/g))
  const isHeldUp = heldUpBy(threadsIn(all), locks).some(({ name }) => REQUEST.test(name))
  return isHeldUp ? [...new Set(names)].sort() : []
}

/**
 * Returns the threads that wait for each other in a deadlock. The JVM's report may also list
 * threads that are only blocked by those threads, and these are left out.
 */
function cycleIn(text: string): readonly string[] {
  const waits = text.matchAll(/^"(.*)":\n.*\n  which is held by "(.*)"$/gm)
  const heldBy = new Map([...waits].map(([, name = '', holder = '']) => [name, holder]))
  let [name = ''] = heldBy.keys()
  for (let steps = heldBy.size; steps > 0; steps--) name = heldBy.get(name) ?? ''
  const cycle: string[] = []
  for (; name !== '' && !cycle.includes(name); name = heldBy.get(name) ?? '') cycle.push(name)
  return cycle
}

const REQUEST = /^IPC Server handler /
const RELEASED = /- waiting on <0x[0-9a-f]+/g
const LOCKED = /- locked <0x[0-9a-f]+/g

const addressIn = (line: string): string => line.slice(line.indexOf('0x'))

interface JavaThread {
  readonly name: string
  /** The address of the lock that the thread waits for. `holds` has the addresses of its locks. */
  readonly waitsFor: string | undefined
  readonly holds: readonly string[]
}

function threadsIn(dump: string): readonly JavaThread[] {
  return dump.split('\n"').map(text => {
    // A thread in `Object.wait` has released that monitor, although the dump shows it as locked.
    const released = text.match(RELEASED)?.map(addressIn) ?? []
    const locked = text.match(LOCKED)?.map(addressIn) ?? []
    return {
      name: /^"?(.*)" /.exec(text)?.[1] ?? '',
      waitsFor: /- (?:waiting to lock|parking to wait for) +<(0x[0-9a-f]+)>/.exec(text)?.[1],
      holds: locked.filter(lock => !released.includes(lock)),
    }
  })
}

/** Returns the threads that wait for one of `locks`, directly or through other threads. */
function heldUpBy(threads: readonly JavaThread[], locks: readonly string[]): readonly JavaThread[] {
  const stuck = new Set(locks)
  for (;;) {
    const heldUp = threads.filter(({ waitsFor = '' }) => stuck.has(waitsFor))
    const { size } = stuck
    for (const { holds } of heldUp) for (const lock of holds) stuck.add(lock)
    if (stuck.size === size) return heldUp
  }
}

function matches(text: string, pattern: RegExp): string[] {
  return [...text.matchAll(pattern)].map(([, group = '']) => group)
}
