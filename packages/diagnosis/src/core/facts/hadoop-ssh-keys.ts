/**
 * Says whether the `sshfence` of Hadoop's own controller can log in with its key files. Hadoop 2.10.2
 * and 3.4.3 both use JSch 0.1.55, which reads fewer formats than OpenSSH. The results were measured
 * with that library against OpenSSH 9.2.
 */
import { createPrivateKey } from 'node:crypto'
import { cmd } from '@baton/runtime'

export interface KeyFile {
  readonly path: string
  /** The content of the file. Undefined if the file does not exist. */
  readonly text: string | undefined
}

export interface HadoopKeyFault {
  /**
   * `unusable`: no login can succeed. `needsSha1`: JSch signs RSA and DSA keys only with SHA-1, so
   * the login depends on the settings of sshd.
   */
  readonly kind: 'unusable' | 'needsSha1'
  readonly path: string
  /** A sentence without a full stop, which names the file. */
  readonly why: string
}

/** The command that creates a key which Hadoop's and Baton's `sshfence` can both use. */
export const CREATE_KEY_FOR_HADOOP = cmd`ssh-keygen -t ecdsa -m PEM -N '' -f FILE`

/** Takes the files of `dfs.ha.fencing.ssh.private-key-files`. Returns undefined if they are usable. */
export function findHadoopKeyFault(files: readonly KeyFile[]): HadoopKeyFault | undefined {
  const keys = files.map(({ path, text }) => ({ path, ...readKey(text) }))
  // JSch gives up at the first file that it cannot use, even if another key would be accepted.
  const unusable = keys.find(({ problem }) => problem !== undefined)
  if (unusable !== undefined) {
    const { path, problem } = unusable
    return {
      kind: 'unusable',
      path,
      why: `Hadoop's sshfence cannot use ${path}, which ${problem}`,
    }
  }
  const [first] = keys
  if (first === undefined || keys.some(({ type }) => type === 'ec')) return undefined
  const why = `Hadoop's sshfence signs with the ${first.type?.toUpperCase()} key ${first.path} only by SHA-1, which sshd refuses by default from OpenSSH 8.8 on, and on RHEL 9. An ECDSA key in PEM format works there`
  return { kind: 'needsSha1', path: first.path, why }
}

/** The labels of the PEM blocks that JSch reads, each with the key types that it reads in them. */
const READABLE: Readonly<Record<string, readonly string[]>> = {
  'EC PRIVATE KEY': ['ec'],
  'RSA PRIVATE KEY': ['rsa'],
  'DSA PRIVATE KEY': ['dsa'],
  'PRIVATE KEY': ['rsa', 'dsa'],
}
const LOCKED = 'has a passphrase'
const UNREADABLE: Readonly<Record<string, string>> = {
  'OPENSSH PRIVATE KEY': "is in OpenSSH's own format, not in PEM",
  'ENCRYPTED PRIVATE KEY': LOCKED,
}
const NO_KEY = { problem: 'does not begin with a private key in PEM format' }

function readKey(text: string | undefined): { readonly type?: string; readonly problem?: string } {
  if (text === undefined) return { problem: 'does not exist' }
  // JSch reads only the first block, and skips any text before it.
  const [block = '', label = ''] = /-----BEGIN ([A-Z\d ]+)-----[^]*/.exec(text) ?? []
  const problem = /^Proc-Type:.*ENCRYPTED/m.test(block) ? LOCKED : UNREADABLE[label]
  if (problem !== undefined) return { problem }
  const types = READABLE[label]
  if (types === undefined) return NO_KEY
  try {
    const type = createPrivateKey(block).asymmetricKeyType ?? 'unknown'
    if (types.includes(type)) return { type }
    return { problem: `holds an ${type === 'ec' ? 'ECDSA' : type} key in PKCS#8 format` }
  } catch (error) {
    if (error instanceof Error && 'code' in error) return NO_KEY
    throw error
  }
}
