/** Checks the permissions of the keys, passwords and controller state on this host. */
import { takesFile } from '@baton/hadoop'
import { batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import { FENCING_METHODS_KEY } from '@baton/zkfc'
import { cmd } from '@baton/runtime'
import type { SensitiveFile } from './facts.ts'
import type { Rule } from './findings.ts'

export const AUTH_KEY = 'ha.zookeeper.auth'
export const STATE_KEY = 'baton.zkfc.state-dir'

export const RIGHTS_RULES: readonly Rule<readonly SensitiveFile[]>[] = [
  {
    name: 'key-missing',
    severity: 'error',
    find: guarded =>
      guarded
        .filter(one => (one.mode === undefined && one.key !== STATE_KEY) || isWrongDirectory(one))
        .map(({ key, source, path, what, isDirectory }) => {
          if (isDirectory) {
            const why = `${path}, which should hold the ${what}, is a directory`
            return {
              key,
              files: [source],
              why,
              remedy: 'correct the path, so that it names a file',
            }
          }
          const why =
            key === FENCING_METHODS_KEY
              ? `the fencing script ${path} does not exist`
              : `${path}, which should hold the ${what}, does not exist`
          return { key, files: [source], why, remedy: 'create the file, or correct the path' }
        }),
  },
  {
    name: 'public-key',
    // With the private key in an agent, OpenSSH does log in.
    severity: 'warning',
    find: guarded =>
      guarded
        .filter(({ isPublicKey }) => isPublicKey)
        .map(({ key, source, path }) => {
          const why = `${path} holds a public key, but sshfence needs the private key to log in`
          const usual = path.endsWith('.pub') ? `, which is usually ${path.slice(0, -4)}` : ''
          const remedy = `name the file of the private key${usual}. Then run ${batonCmdOnOne('fence test')}`
          return { key, files: isPath(source) ? [source] : [], why, remedy }
        }),
  },
  {
    name: 'not-readable',
    severity: 'notice',
    find: guarded =>
      guarded
        .filter(({ mode, isReadable, key }) => {
          return mode !== undefined && !isReadable && key !== FENCING_METHODS_KEY
        })
        .map(({ key, source, path, what }) => {
          const why = `this user cannot read ${path}, which holds the ${what}`
          const remedy =
            "run the check as the controllers' user. If you did, make that user the owner of the file with chown"
          return { key, files: isPath(source) ? [source] : [], why, remedy }
        }),
  },
  {
    name: 'open-to-others',
    severity: 'warning',
    find: guarded =>
      guarded
        .filter(one => !one.isPublicKey && !isWrongDirectory(one))
        .filter(
          ({ mode = 0, ...one }) =>
            one.key !== FENCING_METHODS_KEY && (mode & forbiddenBits(one)) !== 0,
        )
        .map(({ key, source, path, what, mode = 0 }) => {
          const why = `other users of this host have access to the ${what} in ${path} (mode ${mode.toString(8)})`
          const remedy =
            path === source
              ? adviseSeparateFile(key)
              : `${cmd`chmod ${key === STATE_KEY ? '700' : '600'} ${path}`}, as the controllers' user`
          return { key, files: isPath(source) ? [source] : [], why, remedy }
        }),
  },
]

/** The path of a fencing script is exempt, because it is known only up to its first variable. */
function isWrongDirectory({ key, isDirectory }: SensitiveFile): boolean {
  return isDirectory && key !== STATE_KEY && key !== FENCING_METHODS_KEY
}

/**
 * Returns the permission bits that must not be set on a file that contains a secret. Normally only
 * the owner may have access. As an exception, the group may read a configuration file with a
 * password, because several daemons share that file. The exception does not apply if the secret is
 * a ZooKeeper credential.
 */
function forbiddenBits({ key, path, source, isInPod }: Omit<SensitiveFile, 'mode'>): number {
  return isInPod || (path === source && !key.startsWith(AUTH_KEY)) ? 0o007 : 0o077
}

/**
 * Returns a configuration line to suggest to the operator. With that line, the password of `key` is
 * read from a separate file instead of being written in the configuration file.
 */
function adviseSeparateFile(key: string): string {
  const move = 'move it into a separate file with mode 600, and refer to that file with'
  if (takesFile(key)) return `${move} ${key}=@/path/file`
  if (/^ssl\..*Store\.password$/.test(key)) return `${move} ${key}Path=/path/file`
  return `move it into a store (hadoop credential create ${key}) that hadoop.security.credential.provider.path names`
}

function isPath(source: string): boolean {
  return source.startsWith('/')
}
