import { access, constants, stat } from 'node:fs/promises'
import { takesFile, isKerberosOn, type Configuration } from '@baton/hadoop'
import { parentDirectory } from '@baton/runtime'
import type { ServerConfig } from '@baton/server'
import { FENCING_METHODS_KEY, stateDirectories } from '@baton/zkfc'
import {
  AUTH_KEY,
  listKeysWithSecret,
  nameNodesOf,
  STATE_KEY,
  type Files,
  type SensitiveFile,
  type Site,
} from '@baton/diagnosis/check'
import { hostPath } from '@baton/runtime/node/host-root'
import type { HostIo } from '../access/host-io.ts'
import { notReadable, read } from '../access/readable-files.ts'
import { mayRunNameNode } from '../daemons/local-name-node.ts'

const KEY_FILES = 'dfs.ha.fencing.ssh.private-key-files'
const KEYTAB = 'dfs.namenode.keytab.file'
const STORE_PASSWORD = 'hadoop.security.credstore.java-keystore-provider.password-file'
/** The keys that name files which only the host of a NameNode needs. */
const NAME_NODE_KEYS: ReadonlySet<string> = new Set([KEY_FILES, FENCING_METHODS_KEY, KEYTAB])

/** Matches the absolute path of the script at the start of a shell fencing method. */
const SCRIPT = /^\s*(?:shell|[\w.]*ShellCommandFencer)\((\/[^\s)"';|&$]+)/gm

/** Matches a public key in the formats of OpenSSH, RFC 4716 and PEM. */
const PUBLIC_KEY = /(?:^|\s)(?:ssh|ecdsa|sk)-\S+ AAAA|-+ ?BEGIN [A-Z\d ]*PUBLIC KEY/
const KEY_BYTES_MAX = 65_536

type Named = Pick<SensitiveFile, 'key' | 'path' | 'what' | 'source'>

/**
 * Collects the files on this host whose permissions must be checked, such as keys and password
 * files. Paths in the configuration of other hosts are skipped, because they are not local. The
 * files for fencing and the NameNode's keytab may be missing on a host without a NameNode.
 */
export async function findSensitiveFiles(
  io: HostIo,
  { sites, servers }: Files,
): Promise<readonly SensitiveFile[]> {
  const here = sites.find(({ isHere }) => isHere)
  const all = [
    ...(here === undefined ? [] : siteSecrets(here)),
    ...servers
      .filter(({ isHere }) => isHere === true)
      .flatMap(({ config }) => serverSecrets(config)),
  ]
  const found = await Promise.all(
    all
      .filter(({ path }) => path.startsWith('/'))
      .map(async one => ({
        ...one,
        ...(await readFileMode(hostPath(one.path))),
        isReadable: await access(hostPath(one.path), constants.R_OK).then(
          () => true,
          () => false,
        ),
        isInPod: Boolean(io.env['KUBERNETES_SERVICE_HOST']),
        isPublicKey: one.key === KEY_FILES && (await holdsPublicKey(one.path)),
      })),
  )
  const others = found.filter(({ key, mode }) => mode !== undefined || !isForNameNode(key))
  if (here === undefined || others.length === found.length) return found
  return (await mayRunNameNode(io, here.conf)) ? found : others
}

function isForNameNode(key: string): boolean {
  return NAME_NODE_KEYS.has(key) || (takesFile(key) && key.startsWith('baton.'))
}

function siteSecrets({ conf }: Site): readonly Named[] {
  const own = nameNodesOf(conf)[0]?.conf
  if (own === undefined) return []
  const named = (key: string, path: string, what: string): Named => {
    return { key, path, what, source: conf.sourceOf(key) }
  }
  // The ssh keys are used only if sshfence is configured.
  const isBySsh = /^\s*[\w.]*ssh/im.test(own.get(FENCING_METHODS_KEY) ?? '')
  const keys = isBySsh ? own.getTrimmedStrings(KEY_FILES) : []
  const storePassword = own.getTrimmed(STORE_PASSWORD) ?? ''
  const withSecret = listKeysWithSecret(conf).filter(key => !key.startsWith(FENCING_METHODS_KEY))
  const passwords = [...conf.keys()]
    .filter(
      key => withSecret.includes(key) || (takesFile(key) && conf.getTrimmed(key)?.startsWith('@')),
    )
    .map(key => {
      const value = conf.getTrimmed(key) ?? ''
      const what = key.startsWith(AUTH_KEY) ? 'password of the znodes' : `password ${key}`
      return named(key, value.startsWith('@') ? value.slice(1).trim() : conf.sourceOf(key), what)
    })
  const scripts = [...(own.get(FENCING_METHODS_KEY) ?? '').matchAll(SCRIPT)]
  return [
    ...scripts.map(([, path = '']) => named(FENCING_METHODS_KEY, path, 'fencing script')),
    ...keys.map(path => named(KEY_FILES, path, 'ssh key')),
    ...passwords,
    named(
      STORE_PASSWORD,
      resolveInConfDirectory(conf, storePassword),
      'password of the password store',
    ),
    named(
      KEYTAB,
      isKerberosOn(own) ? (own.getTrimmed(KEYTAB) ?? '') : '',
      "NameNode's Kerberos key",
    ),
    ...stateDirectories(conf).map(path => named(STATE_KEY, path, "controller's session")),
  ]
}

/**
 * Resolves a relative file name against Hadoop's configuration directory. Hadoop looks for such a
 * file on the Java class path, which starts with that directory.
 */
function resolveInConfDirectory(conf: Configuration, name: string): string {
  if (name === '' || name.startsWith('/')) return name
  return `${parentDirectory(conf.sourceOf(STORE_PASSWORD))}/${name}`
}

/** Lists the files that hold the key store passwords of a coordination server. */
function serverSecrets({ file, tls }: ServerConfig): readonly Named[] {
  const stores = new Set([tls.clients, tls.peers, tls.toPeers].map(side => side?.keyStore))
  return [...stores].flatMap(store => {
    if (store?.name === undefined) return []
    const { name, password = '', passwordFile } = store
    const what = 'password of the key store'
    const key = (end: string): string => name.replace('location', end)
    if (passwordFile !== undefined) {
      return [{ key: key('passwordPath'), path: passwordFile, what, source: file }]
    }
    return password === '' ? [] : [{ key: key('password'), path: file, what, source: file }]
  })
}

async function holdsPublicKey(path: string): Promise<boolean> {
  const file = await stat(hostPath(path)).catch(notReadable)
  if (!file?.isFile() || file.size > KEY_BYTES_MAX) return false
  const text = await read(path)
  return PUBLIC_KEY.test(text) && !text.includes('PRIVATE KEY-----')
}

async function readFileMode(path: string): Promise<Pick<SensitiveFile, 'mode' | 'isDirectory'>> {
  try {
    const file = await stat(path)
    return { mode: file.mode & 0o777, isDirectory: file.isDirectory() }
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    // If this user may not even stat the file, return mode 0, so that the file is not reported as
    // readable by other users.
    if (code === 'EACCES') return { mode: 0, isDirectory: false }
    if (code === 'ENOENT' || code === 'ENOTDIR') return { mode: undefined, isDirectory: false }
    throw error
  }
}
