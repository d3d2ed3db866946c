/** The watchdog's program. It is bundled alone, so that it loads little, and nothing after its start. */
import { nodeClock, NodeNetwork } from '@baton/runtime/node'
import type { WatchdogOrder } from '../core/lease/watchdog.ts'
import { runWatchdog } from '../lease/run-watchdog.ts'
import { closeInheritedDescriptors } from './inherited-descriptors.ts'
import { createProcLocalProcesses } from './proc-local-processes.ts'
import { PROCESS_START_MS, readMessages, writeMessage } from './watchdog-messages.ts'

// The watchdog outlives a killed controller, and must hold no lock that the next one needs.
closeInheritedDescriptors()
const watchdog = runWatchdog({
  clock: { ...nodeClock, now: () => nodeClock.now() + PROCESS_START_MS },
  network: new NodeNetwork(),
  processes: createProcLocalProcesses(),
  report: report => writeMessage(process.stdout, report),
  exit: () => process.exit(0),
})
readMessages<WatchdogOrder>(process.stdin, order => watchdog.onOrder(order))
process.stdin.once('close', () => watchdog.onControllerEnded())
// Node would open a debugger's port on this signal.
process.on('SIGUSR1', () => {})
// The pipes break when the controller dies, and the watchdog must outlive that.
for (const pipe of [process.stdin, process.stdout]) pipe.on('error', () => {})
