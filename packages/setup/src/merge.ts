/**
 * `baton init --like FOLDER`, which the steps run on each host. Hosts differ, above all in their
 * disks, so a host keeps its own site files and gets only the keys that `baton init` has changed.
 */
import { join, relative, resolve } from 'node:path'
import { isSecretKey, onlyNameServiceId } from '@baton/hadoop'
import { applyAssignments } from '@baton/server'
import { SetupError } from './setup-error.ts'
import { withOpenPolicy } from './kerberos.ts'
import { hasData } from './plan.ts'
import { requireSupported } from './refusals.ts'
import { ownProperties } from './site-xml.ts'
import {
  ENV_FILE,
  homeOf,
  isPublic,
  linesFile,
  ownValue,
  readSite,
  SITE_FILES,
  textFile,
  textOf,
  withAttachFlag,
  withKeys,
} from './site.ts'
import type { Files, Keys, Site } from './site.ts'
import { DATA_DIR, isTemporary, NAME_DIR, storageOf } from './storage.ts'

/** The files of a DataNode's host may lack these keys, which a NameNode or a JournalNode needs. */
const DAEMON_KEYS =
  /^(?:dfs\.(?:namenode|journalnode|ha|hosts|permissions|cluster|web)|ha|baton|net\.topology|fs\.trash|hadoop\.proxyuser)(?:\.|$)/

/** A NameNode starts without these files, and then admits any DataNode, or knows only one rack. */
const FILE_KEYS = [
  'dfs.hosts',
  'dfs.hosts.exclude',
  'net.topology.script.file.name',
  'net.topology.table.file.name',
]

export interface Merged {
  /** The changed files below `conf`, and the lists of this host's storage directories. */
  readonly files: Files
  readonly notes: readonly string[]
}

export async function mergeInto(own: Site, folder: string): Promise<Merged> {
  const plan: Record<string, string | undefined> = {}
  applyAssignments(await own.machine.readText(join(folder, 'plan.sh')), plan, [])
  const { ROLE: role } = plan
  if (role === undefined)
    throw new SetupError(
      'input',
      `${folder} is not a host's folder from baton init: it has no plan.sh`,
    )
  requireSupported(own.conf)
  const model = await readSite({
    ...own,
    installation: { ...own.installation, confDirectory: resolve(folder) },
  })
  const isBlank = keysOf(own).size === 0
  const keys = new Map([
    ...[...keysOf(model)].filter(
      ([key]) => role !== 'other' && DAEMON_KEYS.test(key) && !keysOf(own).has(key),
    ),
    ...(await changedKeys(model, folder)),
  ])
  if (plan['KIND'] === 'new') {
    const { name, data } = storageOf(own.conf, '', '')
    const isChosen = (path: string): boolean => !isTemporary(path) || hasData(own, path)
    if (role !== 'nn1' && name.some(isChosen)) keys.delete(NAME_DIR)
    if (role !== 'nn1' && data.some(isChosen)) keys.delete(DATA_DIR)
  }
  if (!isBlank) requireNoLeak(model, own, keys)
  const merged = isBlank
    ? await copyOf(model, own)
    : await withOpenPolicy(own, await withKeys(own, keys))
  const isNameNode = role.startsWith('nn')
  const site = isNameNode ? withAttachFlag(merged) : merged
  if (role === 'nn2') requireFiles(site)
  const storage = storageOf(site.conf, onlyNameServiceId(site.conf), isNameNode ? role : '')
  const changed = [...site.files].filter(([name, { bytes }]) => {
    const old = own.files.get(name)
    return old === undefined || Buffer.compare(old.bytes, bytes) !== 0
  })
  const files = new Map(changed.map(([name, file]) => [join('conf', name), file]))
  for (const [kind, paths] of Object.entries(storage))
    files.set(`${kind}-directories`, linesFile(paths))
  if (isBlank) files.set('was-blank', textFile(''))
  return { files, notes: role === 'nn2' ? compareNameNodes(model, site) : [] }
}

function requireNoLeak({ conf, files, installation }: Site, own: Site, keys: Keys): void {
  for (const key of keys.keys()) {
    const source = relative(installation.confDirectory, conf.sourceOf(key))
    const isSensitive = isSecretKey(key, conf) || !SITE_FILES.some(name => name === source)
    const target = own.files.get(homeOf(key))
    if (!isSensitive || isPublic(files.get(source)) || (target && !isPublic(target))) continue
    throw new SetupError(
      'input',
      `${key} is in the private file ${conf.sourceOf(key)}, and everybody may read this host's ${homeOf(key)}: set the key on this host yourself, in a private file`,
    )
  }
}

function requireFiles({ conf, machine }: Site): void {
  const key = FILE_KEYS.find(
    one => ownValue(conf, one).startsWith('/') && !machine.exists(ownValue(conf, one)),
  )
  if (key !== undefined)
    throw conf.problem(
      key,
      "the standby needs this file too: copy it from the first NameNode's host",
    )
}

function keysOf({ conf }: Site): Keys {
  const keys = [...conf.keys()].filter(key => conf.sourceOf(key) !== 'default')
  return new Map(keys.map(key => [key, conf.getRaw(key) ?? '']))
}

/** The comparison of the texts also finds what the operator has edited in the folder. */
async function changedKeys(model: Site, folder: string): Promise<Keys> {
  const changed = new Map<string, string>()
  for (const name of SITE_FILES) {
    const path = join(folder, `${name}.before`)
    const text = await model.machine.readText(path)
    if (text === '')
      throw new SetupError('input', `${path} is missing or unreadable: copy the whole folder again`)
    const before = ownProperties(text)
    for (const [key, value] of ownProperties(textOf(model, name))) {
      if (before.get(key) !== value || key === 'dfs.nameservices') changed.set(key, value)
    }
  }
  return changed
}

/** A host without any key gets all files, but keeps a hadoop-env.sh that says where its Java is. */
function copyOf(model: Site, own: Site): Promise<Site> {
  const script = new TextDecoder().decode(own.files.get(ENV_FILE)?.bytes)
  const isKept = (name: string): boolean => name === ENV_FILE && /^[^#\n]*JAVA_HOME=/m.test(script)
  return readSite(own, new Map([...model.files].filter(([name]) => !isKept(name))))
}

function compareNameNodes(model: Site, site: Site): readonly string[] {
  const [ofNn1, ofNn2] = [keysOf(model), keysOf(site)]
  const different = [...new Set([...ofNn1.keys(), ...ofNn2.keys()])].filter(
    key =>
      !/^(?:dfs\.datanode|ssl)\./.test(key) && ofNn1.get(key)?.trim() !== ofNn2.get(key)?.trim(),
  )
  if (different.length === 0) return []
  return [
    `This host keeps its own setting of ${different.join(', ')}, so the two NameNodes will differ in that.`,
  ]
}
