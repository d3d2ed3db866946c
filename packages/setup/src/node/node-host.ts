/** The host that this program runs on. */
import { createNodeHostReader } from '@baton/host/node/node-host-reader'
import type { Host } from '../operations/host.ts'
import { remove, write } from './write-files.ts'
import { ifKilled } from './if-killed.ts'

export function createNodeHost(): Host {
  const host: Host = {
    ...createNodeHostReader(),
    write: file => write(host, file),
    remove: path => remove(host, path),
    ifKilled,
  }
  return host
}
