import { hostCommand, hostPath } from '@baton/runtime/node/host-root'
import type { Host } from '../operations/host.ts'

/** Returns the host of a test or a demo. It has no daemons, and their files are below `root`. */
export function hostBelow(host: Host, root: string): Host {
  const at = (path: string): string => hostPath(path, root)
  return {
    ...host,
    processes: async () => [],
    read: (path, ...rest) => host.read(at(path), ...rest),
    list: (path, ...rest) => host.list(at(path), ...rest),
    readLink: path => host.readLink(at(path)),
    readBytes: (path, ...rest) => host.readBytes(at(path), ...rest),
    linkOwner: path => host.linkOwner(at(path)),
    stat: (path, ...rest) => host.stat(at(path), ...rest),
    write: file => host.write({ ...file, path: at(file.path) }),
    remove: path => host.remove(at(path)),
    run: (command, options) => host.run(hostCommand(command, options?.env, root), options),
  }
}
