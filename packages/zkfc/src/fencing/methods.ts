import type { Setting } from '@baton/runtime/settings'
import type { FenceMethod, MethodSetup } from './fence-method.ts'
import { SHELL_KEYS, ShellCommandFencer } from './shell-command-fencer.ts'
import { SSH_FENCE_KEYS, SshFenceByTcpPort } from './ssh-fence-by-tcp-port.ts'

export interface MethodRow {
  /** The name that is used in `dfs.ha.fencing.methods`. */
  readonly name: string
  /** Hadoop's class name, which is accepted as an alias. Absent if Hadoop has no such method. */
  readonly javaClass?: string
  /** True if the method runs on the target's host, and so cannot fence a host that is down. */
  readonly needsHost: boolean
  readonly keys: Readonly<Record<string, Setting>>
  /** Throws `BadFencingConfigurationError` if the argument or one of the keys is invalid. */
  readonly create: (setup: MethodSetup) => FenceMethod
}

export const FENCING_METHODS: readonly MethodRow[] = [
  {
    name: 'shell',
    javaClass: 'org.apache.hadoop.ha.ShellCommandFencer',
    needsHost: false,
    keys: SHELL_KEYS,
    create: setup => new ShellCommandFencer(setup),
  },
  {
    name: 'sshfence',
    javaClass: 'org.apache.hadoop.ha.SshFenceByTcpPort',
    needsHost: true,
    keys: SSH_FENCE_KEYS,
    create: setup => new SshFenceByTcpPort(setup),
  },
]

/** Finds a method by its name or its Java class name. */
export function methodNamed(written: string): MethodRow | undefined {
  return FENCING_METHODS.find(({ name, javaClass }) => written === name || written === javaClass)
}

/** True if the method needs the target's host. `method` is a display name like `sshfence(hdfs)`. */
export function needsHost(method: string): boolean {
  return methodNamed(method.replace(/\(.*$/s, '').replace(/ \d+$/, ''))?.needsHost === true
}
