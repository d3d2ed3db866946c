/** Packs what the first NameNode has besides its keys into the NameNodes' folders, and reads it again. */
import { basename, join } from 'node:path'
import { secretKeys } from '@baton/hadoop'
import { DiskError, readFile, unlessMissing } from '@baton/runtime'
import { findLogin } from '@baton/host/access/accounts'
import type { Account } from '@baton/host/access/host-reader'
import { InputError } from '@baton/runtime/command-errors'
import { readEnvironment, type Environment } from './environment.ts'
import type { Machine } from './machine.ts'
import { isPublic, keysOf, ownValue, textFile } from './site.ts'
import type { FileContent, Files, Site } from './site.ts'
import { identitiesOf } from './survey.ts'

const INDEX_FILE = 'namenode.json'
export const FILES_FOLDER = 'files'
const FILE_BYTES_MAX = 4 * 1024 * 1024

/** No NameNode reads these files, unless a setting names them, as dfs.hosts may name `workers`. */
const UNRELATED_FILE =
  /^(?:\.|yarn|mapred|kms-|httpfs-|(?:capacity|fair)-scheduler|container-|workers$|slaves$)|(?:\.(?:cmd|example|template|xsl|bak|orig)|~)$/
const NAMED_PATH = /(?<=^|[\s=:,@]|file:\/\/|:\/\/file)\/\w[\w./+-]*(?=((?: +\w[\w./+-]*)*))/g
/** These files may hold the identity of a host, so they never leave it. */
const KEY_FILE = /keytab|keystore|^id_|\.(?:jks|jceks|p12|pfx|pem|key)$/
/** The first bytes of a keytab, of JKS, of JCEKS, and of ASN.1 as in PKCS #12. */
const KEY_MAGIC = /^(?:050[12]|feedfeed|cececece|308[0-3])/

export interface Inheritance extends Environment {
  /** The further files of the configuration directory, which are in `FILES_FOLDER`. */
  readonly files: readonly string[]
  /** The paths that the NameNode may need, and that the operator must provide on the other host. */
  readonly paths: readonly string[]
}

export async function packInheritance(site: Site, host: string): Promise<Files> {
  const { machine, installation, conf } = site
  const environment = readEnvironment(site, [
    machine.host.name,
    ...(await identitiesOf(machine.runtime, host)),
  ])
  const isSecret = secretKeys(conf)
  const values = [...keysOf(site).keys()]
    .filter(key => !isSecret(key) && !/\.dir\b|^dfs\.datanode\./.test(key))
    .map(key => ownValue(conf, key))
  const text = [...values, ...environment.flags, ...Object.values(environment.variables)].join('\n')
  // A space may end a path or belong to it, so both readings count.
  const embedded = [...text.matchAll(NAMED_PATH)].flatMap(([word, rest]) => [
    word,
    `${word}${rest}`,
  ])
  // A path that fills a whole value may have any character.
  const named = [...embedded, ...(text.match(/^\/.+/gm) ?? [])]
  const packed = new Map<string, FileContent>()
  const files: string[] = []
  const paths: string[] = []
  const list = async (folder: string) =>
    (await machine.runtime.disk
      .list(join(installation.confDirectory, folder))
      .catch(unlessMissing)) ?? []
  const account = await findLogin(machine.host, installation.account)
  const mayCarry = async (path: string, file: FileContent): Promise<boolean> =>
    account ? isReadBy(machine, account, path, file) : isPublic(file)
  const profiles = (await list('shellprofile.d')).map(name => `shellprofile.d/${name}`)
  for (const name of [...(await list('.')), ...profiles]) {
    const isUnrelated = UNRELATED_FILE.test(name) && !named.some(path => basename(path) === name)
    if (site.files.has(name) || isUnrelated || name === 'shellprofile.d') continue
    const path = join(installation.confDirectory, name)
    const file = KEY_FILE.test(name) ? undefined : await readSmallFile(machine, path)
    if (file === undefined || holdsKeys(file) || !(await mayCarry(path, file))) {
      paths.push(path)
      continue
    }
    files.push(name)
    packed.set(join(FILES_FOLDER, name), file)
  }
  const index: Inheritance = {
    ...environment,
    files,
    paths: [...new Set([...paths, ...named])].filter(path => machine.exists(path)),
  }
  return packed.set(INDEX_FILE, textFile(`${JSON.stringify(index, undefined, 2)}\n`, 0o600))
}

/** The comparison of the bytes also covers a link that was exchanged after root had read it. */
async function isReadBy(
  { host }: Machine,
  account: Account,
  path: string,
  { bytes }: FileContent,
): Promise<boolean> {
  const read = await host.readBytes(path, account)
  return read !== undefined && Buffer.compare(read, bytes) === 0
}

/** The NameNode's account gets copies of the site files, so it must be able to read the originals. */
export async function requireReadable({ machine, installation, files }: Site): Promise<void> {
  const account = await findLogin(machine.host, installation.account)
  if (account === undefined) return
  for (const [name, file] of files) {
    const path = join(installation.confDirectory, name)
    if (await isReadBy(machine, account, path, file)) continue
    throw new InputError(
      `${account.name} cannot read ${path}, which its NameNode needs:`,
      'make the file readable, or name the right account with --user',
    )
  }
}

function holdsKeys({ bytes }: FileContent): boolean {
  const content = Buffer.from(bytes)
  return KEY_MAGIC.test(content.toString('hex', 0, 4)) || content.includes('-----BEGIN')
}

export async function readInheritance(machine: Machine, folder: string): Promise<Inheritance> {
  const path = join(folder, INDEX_FILE)
  try {
    return JSON.parse(await machine.readText(path)) as Inheritance
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
    throw incompleteFolder(path)
  }
}

export function incompleteFolder(path: string): InputError {
  return new InputError(`${path} is missing or unreadable:`, 'copy the whole folder again')
}

/** Returns undefined for a directory, and for a file that is missing, large or unreadable. */
export async function readSmallFile(
  { runtime: { disk }, modeOf }: Machine,
  path: string,
): Promise<FileContent | undefined> {
  try {
    if ((await disk.stat(path))?.isDirectory) return undefined
    const bytes = await readFile(disk, path, FILE_BYTES_MAX)
    return bytes && { bytes, mode: modeOf(path) }
  } catch (error) {
    if (error instanceof DiskError && ['EFBIG', 'EACCES'].includes(error.code)) return undefined
    throw error
  }
}
