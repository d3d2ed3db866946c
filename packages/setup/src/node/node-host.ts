/** The host that this program runs on. */
import { createNodeHostReader } from '@baton/host/node/node-host-reader'
import { execa } from 'execa'
import { APART } from '@baton/host/node/programs'
import type { Host } from '../operations/host.ts'
import { remove, write } from './write-files.ts'

export function createNodeHost(): Host {
  const host: Host = {
    ...createNodeHostReader(),
    write: file => write(host, file),
    remove: path => remove(host, path),
    ifKilled,
  }
  return host
}

/**
 * Leaves a process behind that cleans up if this program is killed. The shell reads a line if this
 * program has finished, and the end of its input if it was killed.
 */
function ifKilled(command: readonly string[]): () => void {
  const guard = execa('sh', ['-c', 'read -r _ || exec "$@"', 'sh', ...command], {
    ...APART,
    stdio: ['pipe', 'ignore', 'ignore'],
    cleanup: false,
  })
  return () => guard.stdin.end('\n')
}
