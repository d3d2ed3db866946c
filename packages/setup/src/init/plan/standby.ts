/**
 * Makes the standby a copy of the first NameNode, apart from its addresses and disks. So this file
 * lists the keys and files that belong to a host, and never those that matter to a NameNode.
 */
import { basename, join, relative } from 'node:path'
import { effectiveKey, onlyNameServiceId, secretKeys } from '@baton/hadoop'
import { FILES_FOLDER, incompleteFolder, readSmallFile } from './inheritance.ts'
import type { Problems } from './problems.ts'
import { keysOf, ownValue, readSite, withDefault, withKeys } from './site.ts'
import type { FileContent, Keys, Site } from './site.ts'
import { DATA_DIR, imageDirectoriesOf, isTemporary, NAME_DIR, NEW_NAME_DIR } from './storage.ts'

/** These keys are for the DataNode of a host. A NameNode reads only the two exceptions. */
const DATANODE_KEY =
  /^dfs\.(?:datanode\.(?!kerberos\.principal|peer\.stats)|domain\.socket\.|client\.read\.shortcircuit)/
/** A host that sets one of these keys keeps its value: they name its disks, interfaces and logins. */
const HOST_KEY =
  /\.(?:name|edits|checkpoint|tmp)\.dir(?:\.|$)|keytab|principal$|\.dns\.|^dfs\.journalnode\..*(?:address|bind-host)$/
/** Hadoop reads the keys of these files only from there, so the files are carried as a whole. */
const SEPARATE_FILE = /^(?:hadoop-policy|ssl-\w+)\.xml$/
/** A host that has one of these files keeps it: they name its key stores, logins and programs. */
const HOST_FILE = /^ssl-|jaas|-env\.sh$|^hadoop-(?:layout|user-functions)\.sh$/

/** A NameNode starts without these files, and then admits any DataNode, or knows only one rack. */
const FILE_KEYS = [
  'dfs.hosts',
  'dfs.hosts.exclude',
  'net.topology.script.file.name',
  'net.topology.table.file.name',
]

/** Returns the keys of the first NameNode that the standby's host must take over. */
export function standbyKeys(model: Site, own: Site): Keys {
  const present = keysOf(own)
  const isSecret = secretKeys(model.conf)
  const conf = withDefault(own.conf, DATA_DIR)
  const ownKeys = [
    DATA_DIR,
    ...[...present.keys()].filter(key => HOST_KEY.test(key) || DATANODE_KEY.test(key)),
  ]
  const belongsToHost = (key: string, value: string): boolean =>
    DATANODE_KEY.test(key) ||
    (present.has(key) && (HOST_KEY.test(key) || isSecret(key))) ||
    // A path or an address may refer to any other key, as the defaults do to hadoop.tmp.dir.
    ownKeys.some(one => conf.with([[key, value]]).get(one) !== conf.get(one))
  return new Map(
    [...keysOf(model)].filter(
      ([key, value]) =>
        present.get(key)?.trim() !== value.trim() &&
        !SEPARATE_FILE.test(basename(model.conf.sourceOf(key))) &&
        !belongsToHost(key, value),
    ),
  )
}

/**
 * Keeps the standby's image out of /tmp. It gets the rest of its own directories, or else those of the
 * first NameNode, or else the directory of new clusters.
 */
export async function withPersistentNameDirectories(model: Site, site: Site): Promise<Site> {
  const nameservice = onlyNameServiceId(site.conf)
  const own = imageDirectoriesOf(site.conf, nameservice, 'nn2')
  if (!own.some(isTemporary)) return site
  const uris = [own, imageDirectoriesOf(model.conf, nameservice, 'nn1')]
    .map(paths => paths.filter(path => !isTemporary(path)).map(path => `file://${encodeURI(path)}`))
    .find(list => list.length > 0)
  const key = effectiveKey(site.conf, NAME_DIR, nameservice, 'nn2')
  return withKeys(site, new Map([[key, uris?.join() ?? NEW_NAME_DIR]]))
}

interface CarriedFiles {
  readonly site: Site
  readonly added: readonly string[]
  readonly different: readonly string[]
}

/** Adds the further files of the first NameNode, such as log4j.properties and its lists of hosts. */
export async function carryFiles(
  model: Site,
  site: Site,
  names: readonly string[],
): Promise<CarriedFiles> {
  const { machine, installation } = site
  const carried = new Map<string, FileContent>()
  const different: string[] = []
  for (const name of [
    ...names,
    ...[...model.files.keys()].filter(one => SEPARATE_FILE.test(one)),
  ]) {
    const path = join(model.installation.confDirectory, FILES_FOLDER, name)
    const file = model.files.get(name) ?? (await readSmallFile(machine, path))
    if (file === undefined) throw incompleteFolder(path)
    const own = await readSmallFile(machine, join(installation.confDirectory, name))
    if (own !== undefined && Buffer.compare(own.bytes, file.bytes) === 0) continue
    if (own !== undefined && HOST_FILE.test(name)) different.push(name)
    else carried.set(name, file)
  }
  return {
    site: await readSite(site, new Map([...site.files, ...carried])),
    added: [...carried.keys()],
    different,
  }
}

export function lacksPath({ machine, installation, files }: Site, path: string): boolean {
  return !machine.exists(path) && !files.has(relative(installation.confDirectory, path))
}

export function requireFiles(site: Site, problems: Problems): void {
  for (const key of FILE_KEYS) {
    const path = ownValue(site.conf, key)
    if (!path.startsWith('/') || !lacksPath(site, path)) continue
    problems.add(
      site.conf.problem(
        key,
        "the standby needs this file too: copy it from the first NameNode's host",
      ),
    )
  }
}

export function differentKeys(model: Site, site: Site): readonly string[] {
  const [ofNn1, ofNn2] = [keysOf(model), keysOf(site)]
  return [...new Set([...ofNn1.keys(), ...ofNn2.keys()])].filter(
    key => key !== DATA_DIR && ofNn1.get(key)?.trim() !== ofNn2.get(key)?.trim(),
  )
}
