/**
 * The behaviors of the simulated fencing command:
 *
 * - `really` kills the NameNode, even if its host is cut off.
 * - `lies` exits with 0 and does nothing, like `shell(/bin/true)`.
 * - `fails` exits with 1.
 * - `hangs` runs until it is killed.
 * - `halfDone` kills the NameNode and exits with 1.
 */
export const FENCE_MODES = ['really', 'lies', 'fails', 'hangs', 'halfDone']

const RUN_MS_MAX = 300

export async function runFence(run) {
  const { mode, context } = run
  if (mode === 'hangs') return new Promise(() => {})
  await run.sleep(run.random.between(2, RUN_MS_MAX))
  const kills = mode === 'really' || mode === 'halfDone'
  if (kills && !context.killed) run.killNameNode(run.target)
  const exitCode = mode === 'really' || mode === 'lies' ? 0 : 1
  run.onEnded(exitCode === 0 && !context.killed)
  return { exitCode, stdout: '', stderr: '', timedOut: false }
}
