/** Leaves a process behind that cleans up if this program is killed. */
import { execa } from 'execa'
import { APART } from '@baton/host/node/programs'

/** The shell reads a line if this program has finished, and the end of its input if it was killed. */
export function ifKilled(command: readonly string[]): () => void {
  const guard = execa('sh', ['-c', 'read -r _ || exec "$@"', 'sh', ...command], {
    ...APART,
    stdio: ['pipe', 'ignore', 'ignore'],
    cleanup: false,
  })
  return () => guard.stdin.end('\n')
}
