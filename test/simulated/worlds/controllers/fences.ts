/**
 * The behaviors of a simulated fencing method:
 *
 * - `really` kills the NameNode. A script does that even if the host is cut off.
 * - `slow` does the same after several seconds, as on a host that swaps.
 * - `lies` reports success and does nothing, like `shell(/bin/true)`.
 * - `fails` reports a failure.
 * - `hangs` runs until it is killed.
 * - `halfDone` kills the NameNode and reports a failure.
 */
const MODES = {
  really: { kills: true, ok: true },
  slow: { kills: true, ok: true, rangeMs: [1000, 9000] },
  lies: { kills: false, ok: true },
  fails: { kills: false, ok: false },
  halfDone: { kills: true, ok: false },
}

const USUAL_RANGE_MS = [2, 300]
export const SSH_CONNECT_MS = 6000
const SYN_RETRY_MS = 1000

/** The answer to a rehearsal of `sshfence`, which only logs in. */
export const SSH_LOGIN = { exitCode: 0, stdout: 'baton-login\n', stderr: '', timedOut: false }

/** Simulates one run of the fencing script, or of ssh if `run.isSsh` is true. */
export async function runFence(run) {
  const { mode, context, isSsh } = run
  if (mode === 'hangs') return new Promise(() => {})
  const { kills, ok, rangeMs = USUAL_RANGE_MS } = MODES[mode]
  await run.sleep(run.random.between(...(run.rangeMs ?? rangeMs)))
  const isReached = !isSsh || (await reach(run))
  if (kills && isReached && !context.killed) run.killNameNode()
  const isFenced = ok && isReached
  run.onEnded({ ok: isFenced && !context.killed, isFalse: !kills })
  const stdout = isSsh && isFenced ? 'baton-fence fenced\n' : ''
  return { exitCode: isFenced ? 0 : isSsh ? 255 : 1, stdout, stderr: '', timedOut: false }
}

async function reach({ isBlocked, sleep }) {
  for (let waitedMs = 0; waitedMs < SSH_CONNECT_MS; waitedMs += SYN_RETRY_MS) {
    if (!isBlocked()) return true
    await sleep(SYN_RETRY_MS)
  }
  return false
}
