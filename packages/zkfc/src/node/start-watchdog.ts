import type { Socket } from 'node:net'
import { startChild } from '@baton/runtime/node'
import type { WatchdogOrder } from '../core/lease/watchdog.ts'
import type { WatchdogReport } from '../lease/run-watchdog.ts'
import type { StartWatchdog, WatchdogListener } from '../lease/watchdog-link.ts'
import { PROCESS_START_MS, readMessages, writeMessage } from './watchdog-messages.ts'

/** The watchdog mostly waits, so it needs few threads and a small young generation. */
const NODE_FLAGS = ['--max-semi-space-size=1', '--v8-pool-size=1']

/** Returns the function that runs the bundled `watchdog-main.ts` at `path`. */
export function createWatchdogStarter(path: string): StartWatchdog {
  return listener => {
    const started = start(path, listener)
    return {
      send: order =>
        void started.then(child => child && writeMessage(child.input, sinceBoot(order))),
      kill: () => void started.then(child => child?.kill()),
      leave: () => void started.then(child => child?.input.end()),
    }
  }
}

function sinceBoot(order: WatchdogOrder): WatchdogOrder {
  if (order.duty === undefined) return order
  const dueMs = order.duty.dueMs + PROCESS_START_MS
  const leaseEndMs = order.duty.leaseEndMs + PROCESS_START_MS
  return { ...order, duty: { ...order.duty, dueMs, leaseEndMs } }
}

function sinceStart(report: WatchdogReport): WatchdogReport {
  if (report.kind !== 'frozen' || report.freeze.connectedMs === undefined) return report
  const connectedMs = report.freeze.connectedMs - PROCESS_START_MS
  return { ...report, freeze: { ...report.freeze, connectedMs } }
}

/**
 * The process has a session of its own, so that a signal to the controller's process group misses
 * it. It shares no output with the controller, so a reader of that output does not wait for it.
 */
async function start(
  path: string,
  { onReport, onEnded }: WatchdogListener,
): Promise<{ readonly input: Socket; readonly kill: () => void } | undefined> {
  const started = await startChild(process.execPath, [...NODE_FLAGS, path], {
    cwd: '/',
    detached: true,
    env: { LD_LIBRARY_PATH: process.env['LD_LIBRARY_PATH'] },
    stdio: ['pipe', 'pipe', 'pipe'],
  })
  if (!started.ok) {
    onEnded(`could not be started: ${started.reason}`)
    return undefined
  }
  const child = started.value
  const [input, output, errors] = child.stdio as unknown as readonly [Socket, Socket, Socket]
  let failure: string | undefined
  readMessages<WatchdogReport>(output, report => onReport(sinceStart(report)))
  errors.on('data', text => (failure ??= /^\w*Error\b.*/m.exec(String(text))?.[0]))
  // A pipe breaks only if the watchdog has ended, which `close` reports.
  for (const pipe of [input, output, errors]) pipe.on('error', () => {}).unref()
  child.unref()
  child.once('close', (exitCode, signal) => {
    const how = signal === null ? `has exited with ${exitCode}` : `was ended by ${signal}`
    onEnded(failure === undefined ? how : `has failed (${failure})`)
  })
  return { input, kill: () => void child.kill('SIGKILL') }
}
