/** Parses a JVM's thread dump, in the format of `jstack` or of Hadoop's `/stacks`. */

export interface JavaThread {
  readonly name: string
  readonly text: string
  /** The address of the lock that the thread waits for. `/stacks` gives the id of its holder instead. */
  readonly waitsFor: string | undefined
  /** What others wait for if they wait for this thread: the addresses of its monitors, or its id. */
  readonly holds: readonly string[]
}

export function parseThreads(dump: string): readonly JavaThread[] {
  return dump.split(/\n(?="|Thread \d+ \()/).map(text => {
    // A thread in `Object.wait` has released that monitor, although the dump shows it as locked.
    const released = matches(text, /- waiting on <(\w+)/g)
    return {
      text,
      name: /^(?:"|Thread \d+ \()(.*)(?:" |\):)/.exec(text)?.[1] ?? '',
      waitsFor: /(?:- (?:waiting to lock|parking to wait for) +<|Blocked by )(\w+)/.exec(text)?.[1],
      holds: matches(text, /(?:^Thread |- locked <)(\w+)/g).filter(one => !released.includes(one)),
    }
  })
}

export const isHandler = ({ name }: JavaThread): boolean => name.startsWith('IPC Server handler ')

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
  const isHeldUp = heldUpBy(parseThreads(all), locks).some(isHandler)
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
