/** Judges the fencing methods for Hadoop's controller, whose `sshfence` is not the system's ssh. */
import { SSH_KEYS, type Configuration } from '@baton/hadoop'
import { ignoring, DiskError, readFile, type Runtime } from '@baton/runtime'
import { needsHost, type MethodRehearsal } from '@baton/zkfc'
import { findHadoopKeyFault, type HadoopKeyFault } from '../../core/facts/hadoop-ssh-keys.ts'

const KEY_BYTES_MAX = 65_536
/** RHEL 9 has OpenSSH 8.7, and is the first system that refuses SHA-1. */
const LAST_WITH_SHA1 = 8.6

/** Reads the key files of `sshfence`. A file that this user cannot find or read is not judged. */
export async function readHadoopKeyFault(
  { disk, exec }: Pick<Runtime, 'disk' | 'exec'>,
  conf: Configuration,
  environment: Readonly<Record<string, string | undefined>>,
): Promise<HadoopKeyFault | undefined> {
  const paths = conf.getTrimmedStrings(SSH_KEYS.keyFiles.key)
  if (paths.length === 0) {
    const why = `${SSH_KEYS.keyFiles.key} names no key, and Hadoop's sshfence has neither a default key nor an agent`
    return { kind: 'unusable', path: '', why }
  }
  // A variable such as ${user.home} may name another file for the controller than for this user.
  if (conf.getRaw(SSH_KEYS.keyFiles.key)?.includes('${')) return undefined
  const read = (path: string) =>
    readFile(disk, path, KEY_BYTES_MAX).then(
      bytes => ({ path, text: bytes && new TextDecoder().decode(bytes) }),
      ignoring(DiskError),
    )
  const found = await Promise.all(paths.filter(path => path.startsWith('/')).map(read))
  const files = found.filter(file => file !== undefined)
  const fault = findHadoopKeyFault(files)
  if (fault?.kind !== 'needsSha1') return fault
  if (files.length < paths.length) return undefined
  // The other hosts are assumed to have the same OpenSSH as this one.
  const env = { PATH: environment['PATH'] ?? '/usr/bin:/bin' }
  const { stderr } = await exec.run(['ssh', '-V'], { env, timeoutMs: 2_000 })
  return Number(/^OpenSSH_(\d+\.\d)/.exec(stderr)?.[1]) <= LAST_WITH_SHA1 ? undefined : fault
}

/** Looks in the usual PATH of an ssh login, to which Hadoop adds `/sbin` and `/usr/sbin`. */
export async function hasFuser(disk: Runtime['disk']): Promise<boolean> {
  const folders = ['/usr/local/bin', '/usr/bin', '/bin', '/sbin', '/usr/sbin']
  const found = await Promise.allSettled(folders.map(folder => disk.stat(`${folder}/fuser`)))
  // A folder that this user may not search could have the program.
  return found.some(one => one.status === 'rejected' || one.value !== undefined)
}

/** Says what a rehearsal with the system's ssh shows for Hadoop's controller. It is never a proof. */
export function judgeForHadoop<T extends Pick<MethodRehearsal, 'method' | 'outcome' | 'text'>>(
  tried: T,
  fault: HadoopKeyFault | undefined,
): T {
  if (!needsHost(tried.method)) return tried
  if (fault?.kind === 'unusable')
    return { ...tried, outcome: 'failed', text: fault.why, isUntried: undefined }
  if (tried.outcome === 'failed') return tried
  const doubt = fault?.why ?? "Hadoop's controller has its own ssh client, which was not tried"
  return { ...tried, outcome: 'partly', text: `${tried.text}. ${doubt}` }
}
