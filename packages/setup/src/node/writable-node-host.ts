/** The host that this program runs on. */
import type { Host } from '../host/writable-host.ts'
import { remove, write } from './write-files.ts'
import { ifKilled } from './if-killed.ts'
import { createNodeHostReader } from './node-host.ts'

export function createNodeHost(): Host {
  const host: Host = {
    ...createNodeHostReader(),
    write: file => write(host, file),
    remove: path => remove(host, path),
    ifKilled,
  }
  return host
}
