/**
 * `baton init --like FOLDER`, which the steps run on each host. Hosts differ, above all in their
 * disks, so a host keeps its own site files and gets the keys that `baton init` has changed.
 * The standby's host also gets the other settings of the first NameNode.
 */
import { join, relative, resolve } from 'node:path'
import { isSecretKey, onlyNameServiceId } from '@baton/hadoop'
import { applyAssignments } from '@baton/server'
import { InputError } from '@baton/runtime/command-errors'
import { carryEnvironment, PRIVATE_FILE } from './environment.ts'
import {
  incompleteFolder,
  readInheritance,
  requireReadable,
  type Inheritance,
} from './inheritance.ts'
import { withOpenPolicy } from './kerberos.ts'
import { hasData, requireValid } from './plan.ts'
import { Problems } from './problems.ts'
import { requireSupported } from './refusals.ts'
import { ownProperties } from './site-xml.ts'
import { ENV_FILE, siteFileOf, isPublic, keysOf, linesFile, readSite, scriptOf } from './site.ts'
import { SITE_FILES, textFile, textOf, withAttachFlag, withKeys } from './site.ts'
import type { Files, Keys, Site } from './site.ts'
import { carryFiles, differentKeys, lacksPath, requireFiles } from './standby.ts'
import { standbyKeys, withPersistentNameDirectories } from './standby.ts'
import { DATA_DIR, imageDirectoriesOf, isTemporary, NAME_DIR } from './storage.ts'
import { NEW_NAME_DIR, standbyNameKey, storageOf } from './storage.ts'

/** The files of a DataNode's host may lack these keys, which a JournalNode and the commands need. */
const DAEMON_KEYS =
  /^(?:dfs\.(?:namenode|journalnode|ha|hosts|permissions|cluster|web)|ha|baton|net\.topology|fs\.trash|hadoop\.proxyuser)(?:\.|$)/

export interface Merged {
  /** The changed files below `conf`, and the lists of this host's storage directories. */
  readonly files: Files
  readonly notes: readonly string[]
}

export async function mergeInto(found: Site, folder: string): Promise<Merged> {
  const plan: Record<string, string | undefined> = {}
  applyAssignments(await found.machine.readText(join(folder, 'plan.sh')), plan, [])
  const { ROLE: role } = plan
  if (role === undefined)
    throw new InputError(`${folder} is not a host's folder from baton init: it has no plan.sh`)
  const javaHome = [plan['JAVA'], found.installation.javaHome].find(
    path => path && found.machine.exists(path),
  )
  const own = { ...found, installation: { ...found.installation, javaHome } }
  requireSupported(own.conf)
  const model = await readSite({
    ...own,
    installation: { ...own.installation, confDirectory: resolve(folder) },
  })
  const isNameNode = role.startsWith('nn')
  if (isNameNode) await requireReadable(own)
  // The folders of release 0.5.0 have neither HOSTS nor an inheritance.
  const first = isNameNode && plan['HOSTS'] ? await readInheritance(own.machine, folder) : undefined
  const host = { own, model, role, first, isNew: plan['KIND'] === 'new' }
  return Problems.collect(problems => merge(host, problems))
}

interface Host {
  readonly own: Site
  /** The new files of the first host. */
  readonly model: Site
  readonly role: string
  readonly first: Inheritance | undefined
  readonly isNew: boolean
}

async function merge(host: Host, problems: Problems): Promise<Merged> {
  const { own, model, role, first } = host
  const [isNameNode, isStandby] = [role.startsWith('nn'), role === 'nn2']
  const isBlank = keysOf(own).size === 0
  const planned = await changedKeys(model, model.installation.confDirectory)
  const keys = isBlank ? planned : chooseKeys(host, planned)
  if (!isBlank) requireNoLeak(host, keys, problems)
  let site = isBlank ? await copyOf(model, own) : await withKeys(own, keys)
  const further = isStandby ? await carryFiles(model, site, first?.files ?? []) : undefined
  if (further) site = await withPersistentNameDirectories(model, further.site)
  else if (!isBlank) site = await withOpenPolicy(own, site)
  if (isNameNode) site = withAttachFlag(site)
  const carried = first && (await carryEnvironment(site, first, isStandby))
  // The first NameNode keeps its environment if it keeps its unit.
  const environment = !isStandby && own.installation.running?.hasUnit ? undefined : carried
  site = environment?.site ?? site
  if (isStandby) requireFiles(site, problems)
  if (role !== 'other') await problems.attempt(() => requireValid(site))

  const storage = storageOf(site.conf, onlyNameServiceId(site.conf), isNameNode ? role : '')
  const changed = [...site.files].filter(([name, { bytes }]) => {
    const old = own.files.get(name)
    return old === undefined || Buffer.compare(old.bytes, bytes) !== 0
  })
  const files = new Map(changed.map(([name, file]) => [join('conf', name), file]))
  for (const [kind, paths] of Object.entries(storage))
    files.set(`${kind}-directories`, linesFile(paths))
  if (isBlank) files.set('was-blank', textFile(''))
  if (carried) files.set('tools.env', carried.toolsFile)
  if (carried) files.set('namenode.env', environment?.variablesFile ?? textFile(''))
  const notes = sentenceWithNames(
    `${role} gets these settings of the existing NameNode from ${PRIVATE_FILE}, whose flags override ${ENV_FILE}, except for a larger -Xmx of the NameNode`,
    environment?.added,
  )
  if (further === undefined) return { files, notes }
  return {
    files,
    notes: [
      ...sentenceWithNames('nn2 keeps its namespace in', storage.name),
      ...sentenceWithNames(
        `A REBOOT MAY DELETE these directories, so set dfs.namenode.edits.dir on this host`,
        storage.name.filter(isTemporary),
      ),
      ...sentenceWithNames('This host gets these keys and files of the first one', [
        ...[...keys.keys()].filter(key => !planned.has(key)),
        ...further.added,
      ]),
      ...notes,
      ...sentenceWithNames(
        'These settings are NOT carried over, so the two NameNodes will differ in them',
        [...differentKeys(model, site), ...further.different, ...(environment?.different ?? [])],
      ),
      ...sentenceWithNames(
        'These paths exist only on the first host, so provide those that a NameNode needs',
        first?.paths.filter(path => lacksPath(site, path)),
      ),
      ...(first?.isOfProcess || scriptOf(model) === scriptOf(site)
        ? []
        : [
            `The environment of a running NameNode was not read, so compare ${ENV_FILE} on both hosts yourself.`,
          ]),
    ],
  }
}

function sentenceWithNames(sentence: string, names: readonly string[] = []): readonly string[] {
  return names.length === 0 ? [] : [`${sentence}: ${names.join(', ')}.`]
}

function chooseKeys({ own, model, role, isNew }: Host, planned: Keys): Keys {
  const present = keysOf(own)
  const isNeeded = (key: string): boolean =>
    role !== 'other' && DAEMON_KEYS.test(key) && !present.has(key)
  const inherited =
    role === 'nn2' ? standbyKeys(model, own) : [...keysOf(model)].filter(([key]) => isNeeded(key))
  const keys = new Map([...inherited, ...planned])
  if (role === 'nn2') {
    // The plan could not know that this host has chosen a directory of its own.
    const nameservice = onlyNameServiceId(model.conf)
    const key = standbyNameKey(nameservice)
    const hasChosen = () => !imageDirectoriesOf(own.conf, nameservice, 'nn2').every(isTemporary)
    if (keys.get(key) === NEW_NAME_DIR && hasChosen()) keys.delete(key)
  }
  if (!isNew || role === 'nn1') return keys
  const { name, data } = storageOf(own.conf, '', '')
  const isChosen = (path: string): boolean => !isTemporary(path) || hasData(own, path)
  if (name.some(isChosen)) keys.delete(NAME_DIR)
  if (data.some(isChosen)) keys.delete(DATA_DIR)
  return keys
}

function requireNoLeak({ model, own }: Host, keys: Keys, problems: Problems): void {
  const { conf, files, installation } = model
  for (const key of keys.keys()) {
    const source = relative(installation.confDirectory, conf.sourceOf(key))
    const isSensitive = isSecretKey(key, conf) || !SITE_FILES.some(name => name === source)
    const target = own.files.get(siteFileOf(key))
    if (!isSensitive || isPublic(files.get(source)) || (target && !isPublic(target))) continue
    problems.add(
      `${key} is in the private file ${conf.sourceOf(key)}, and everybody may read this host's ${siteFileOf(key)}: set the key on this host yourself, in a private file`,
    )
  }
}

/** The comparison of the texts also finds what the operator has edited in the folder. */
async function changedKeys(model: Site, folder: string): Promise<Keys> {
  const changed = new Map<string, string>()
  for (const name of SITE_FILES) {
    const path = join(folder, `${name}.before`)
    const text = await model.machine.readText(path)
    if (text === '') throw incompleteFolder(path)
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
