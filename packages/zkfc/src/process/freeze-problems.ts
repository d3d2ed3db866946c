import { numbersOf, parseMountInfo, systemdGroupIn } from '@baton/runtime/proc/process-files'
import type { FreezeProblem } from '../reports/report.ts'
import { ifReadable } from './proc-files.ts'
import type { ProcReader } from './proc-files.ts'

const SAME_CONTAINER =
  'run the controller in the same container as the NameNode, or let both share their namespaces ' +
  '(shareProcessNamespace: true in a Kubernetes pod, --pid and --network in Docker)'

/** The reasons why a controller may be unable to freeze its NameNode with SIGSTOP. */
export const FREEZE_PROBLEMS = {
  otherHost: {
    cause:
      "the NameNode's address is not an address of the controller's host, and no process is found at its ports there",
    remedy: "run the controller on its NameNode's host, in the same container and as the same user",
  },
  unprovenTranslation: (pid: number) => ({
    cause:
      "the NameNode's address is not an address of the controller's host, and the controller " +
      `cannot prove that it is translated (NAT) to process ${pid}, which listens at its ports there`,
    remedy:
      "let the NameNode's host name resolve to the host's own address in /etc/hosts of that host, " +
      'or use a one-to-one translation that keeps the ports. If that process is another ' +
      "NameNode, run the controller on its own NameNode's host",
  }),
  noProc: {
    cause: 'the controller cannot read /proc/net/tcp, /proc/self/ns or /proc/sys/kernel',
    remedy: 'mount the whole of /proc for the controller (no ProcSubset=pid in its systemd unit)',
  },
  foreignProc: {
    cause: '/proc shows the process ids of another PID namespace than that of the controller',
    remedy: 'mount a new /proc in the container of the controller',
  },
  otherNetworkNamespace: {
    cause: 'the NameNode runs in another network namespace than the controller',
    remedy: SAME_CONTAINER,
  },
  otherPidNamespace: {
    cause: 'the NameNode runs in another PID namespace than the controller',
    remedy: SAME_CONTAINER,
  },
  processOne: {
    cause:
      'the NameNode is process 1 of its container, for which Linux ignores SIGSTOP and SIGKILL',
    remedy:
      'start the NameNode under an init process (--init in Docker, shareProcessNamespace: true ' +
      'in Kubernetes)',
  },
  hidden: {
    cause:
      "/proc is mounted with hidepid and does not show the NameNode's process, so the NameNode " +
      'runs with another group or in another PID namespace',
    remedy: "run the controller with the NameNode's user and group, and in the same container",
  },
  otherUser: (own: string, nameNode: string, unit: string) => ({
    cause: `the NameNode runs as user ${nameNode}, but the controller runs as user ${own}`,
    remedy: `run the controller as the same user (systemctl edit ${unit}: User=${nameNode}; in a pod: runAsUser)`,
  }),
  otherGroup: (own: string, nameNode: string, unit: string) => ({
    cause:
      `the NameNode runs with group ${nameNode}, but the controller runs with group ${own}, so ` +
      "Linux hides the NameNode's open files from it",
    remedy: `run the controller with the same group (systemctl edit ${unit}: Group=${nameNode}; in a pod: runAsGroup)`,
  }),
  protectedProcess: (pid: number) => ({
    cause: `Linux hides the open files of the NameNode's process ${pid}, although user and group match`,
    remedy:
      'start the NameNode without capabilities or a setuid program, allow the access in SELinux ' +
      'or AppArmor, or run the controller as root',
  }),
  severalOwners: (pids: readonly number[]) => ({
    cause: `the NameNode's RPC ports are held by more than one process (${pids.join(', ')})`,
    remedy: 'stop the other process that listens on one of these ports',
  }),
  tooManyFiles: {
    cause: "this host has too many processes or open files to search for the NameNode's process",
    remedy: 'run fewer other programs on this host',
  },
  signalRefused: (pid: number) => ({
    cause: `Linux does not let the controller send signals to the NameNode's process ${pid}`,
    remedy:
      "run the controller as the NameNode's user, and allow the signals in SELinux or AppArmor",
  }),
  ended: (pid: number) => ({
    cause: `the NameNode's process ${pid} has ended`,
    remedy: 'start the NameNode again',
  }),
} satisfies Record<string, FreezeProblem | ((...details: never[]) => FreezeProblem)>

/** Matches the command line of Hadoop's NameNode and of `baton reference-namenode`. */
const NAMENODE_COMMAND = /\0(-Dproc_namenode|[\w.]+\.NameNode|reference-namenode)\0/

/** On a host with several NameNodes, each controller runs in its own copy of Baton's unit. */
const CONTROLLER_UNIT = /\/([\w@.-]*zkfc[\w@.-]*)\.service$/

/**
 * Explains why the controller cannot find the process that owns the NameNode's listening socket.
 * `socketUid` is the user who created the socket. Linux shows the open files of a process only to
 * the same user with the same group. But everybody can read its command line, user and group, so
 * this function looks for a NameNode by its command line. That guess is used only in a message, and
 * never to choose a process for a signal.
 */
export async function explainUnseenOwner(
  proc: ProcReader,
  pids: readonly number[],
  socketUid: number,
): Promise<FreezeProblem> {
  const read = async (path: string): Promise<string> =>
    (await ifReadable(() => proc.read(path))) ?? ''
  const own = await read('/proc/self/status')
  const [ownUid = 0] = numbersOf('Uid', own)
  const [ownGid = 0] = numbersOf('Gid', own)
  const unit =
    CONTROLLER_UNIT.exec(systemdGroupIn(await read('/proc/self/cgroup')))?.[1] ?? 'baton-zkfc'
  const otherUser = async (): Promise<FreezeProblem> => {
    const users = await read('/etc/passwd')
    return FREEZE_PROBLEMS.otherUser(nameIn(users, ownUid), nameIn(users, socketUid), unit)
  }
  if (ownUid !== socketUid && ownUid !== 0) return otherUser()
  for (const pid of pids) {
    if (!NAMENODE_COMMAND.test(await read(`/proc/${pid}/cmdline`))) continue
    const status = await read(`/proc/${pid}/status`)
    if (numbersOf('Uid', status)[0] !== socketUid) continue
    // Skip a NameNode process whose /proc entries are readable. If it owned the socket, the earlier
    // search would have found it. So it must be the NameNode of another nameservice.
    if ((await ifReadable(() => proc.link(`/proc/${pid}/ns/pid`))) !== undefined) continue
    if (numbersOf('NSpid', status).length > 1) return FREEZE_PROBLEMS.otherPidNamespace
    // Root in a container may lack the capability to look at other users' processes.
    if (ownUid !== socketUid) return otherUser()
    const [gid = ownGid] = numbersOf('Gid', status)
    if (gid === ownGid) return FREEZE_PROBLEMS.protectedProcess(pid)
    const groups = await read('/etc/group')
    return FREEZE_PROBLEMS.otherGroup(nameIn(groups, ownGid), nameIn(groups, gid), unit)
  }
  const mounts = ownUid === 0 ? [] : parseMountInfo(await read('/proc/self/mountinfo'))
  const isHiding = mounts.some(
    ({ path, options }) => path === '/proc' && /\bhidepid=/.test(options),
  )
  return isHiding ? FREEZE_PROBLEMS.hidden : FREEZE_PROBLEMS.otherPidNamespace
}

/**
 * Returns the name of a user or group id, from the text of /etc/passwd or /etc/group. An id that is
 * not in the file, such as one from LDAP, is returned as a number.
 */
function nameIn(accounts: string, id: number): string {
  return new RegExp(`^([^:\\n]+):[^:\\n]*:${id}:`, 'm').exec(accounts)?.[1] ?? String(id)
}
