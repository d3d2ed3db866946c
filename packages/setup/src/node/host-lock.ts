import { execa } from 'execa'
import { CommandFailure } from '@baton/runtime/command-errors'

/**
 * Makes sure that only one `baton adopt` changes this host, and returns the function that ends this.
 * The lock also ends with this process, because `cat` then reads the end of its input.
 */
export async function lockHost(): Promise<() => void> {
  const script = 'umask 077; exec 9>/run/baton-adopt.lock && flock -n 9 && echo && exec cat'
  const holder = execa('sh', ['-c', script], { detached: true, reject: false, cwd: '/' })
  const isHeld = await Promise.race([
    new Promise<true>(resolve => holder.stdout.once('data', () => resolve(true))),
    holder,
  ])
  if (isHeld === true) return () => holder.stdin.end()
  throw isHeld.stderr
    ? new CommandFailure(isHeld.stderr)
    : new CommandFailure(
        'another baton adopt is running on this host:',
        'wait until it has finished',
      )
}
