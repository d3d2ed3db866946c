import { setFlagsFromString } from 'node:v8'

/**
 * The flags are set here and not in a systemd unit, so that they hold however the process is started,
 * and so that no fencing script inherits them. V8 reads each of them anew whenever it needs it.
 */
const SMALL_YOUNG_GENERATION = [
  // The young generation keeps its size. `--max-semi-space-size` would have no effect after the start.
  '--semi-space-growth-factor=1',
  // It is then so small that waking other threads costs more than collecting it.
  '--no-parallel-scavenge',
]
const FOR_COMMANDS = [
  ...SMALL_YOUNG_GENERATION,
  // The old generation would grow to four times its live objects before it is collected.
  '--heap-growing-percent=10',
]
const FOR_DAEMONS = [
  ...SMALL_YOUNG_GENERATION,
  '--no-concurrent-array-buffer-sweeping',
  // This compiler would take 15 MB on Node 24, and a process that mostly waits gains little.
  '--no-turbofan',
]
/**
 * The lighter compiler saves a daemon a third of its processor time, for 10 MB. By default it waits for
 * 500 calls, which takes hours for a function that runs once in a survey. Node 20 lacks these flags.
 */
const EARLY_MAGLEV = [
  '--invocation-count-for-maglev=10',
  '--minimum-invocations-after-ic-update=10',
]

/** Implements `CliIo.saveMemory`. */
export function saveMemory(kind: 'daemon' | 'command'): void {
  const forDaemons = [
    ...FOR_DAEMONS,
    ...(process.versions.node.startsWith('24.') ? EARLY_MAGLEV : []),
  ]
  setFlagsFromString((kind === 'daemon' ? forDaemons : FOR_COMMANDS).join(' '))
}
