/** Tries the start of Baton's daemon with the files of a Java daemon, as `baton check` does. */
import { realpath } from 'node:fs/promises'
import { resolve } from 'node:path'
import { applyRules, SITE_RULES, type Refusal } from '@baton/diagnosis/check'
import { CREATE_KEY_FOR_HADOOP, findHadoopKeyFault } from '@baton/diagnosis/status'
import { promoteKeys, secretKeys, SSH_KEYS, type Configuration } from '@baton/hadoop'
import { isWildcard, secureClientAddress, type ServerConfig } from '@baton/server'
import { nameDirectoriesOf, type Part, type Trial } from '@baton/setup'
import { FENCING_METHODS_KEY, needsHost } from '@baton/zkfc'
import { findOwnNameNodes } from '@baton/host/daemons/local-daemons'
import { notReadable, read } from '@baton/host/access/readable-files'
import {
  CONTROLLER,
  JOURNAL_NODE,
  listProblems,
  SERVER,
  tryDaemons,
} from '../shared/daemons/try-daemons.ts'
import { readJournalNodeSettings } from '../shared/daemons/prepare-journal-node.ts'
import { loadConfiguration } from '../shared/cluster/load-configuration.ts'
import type { Invocation } from '../shared/command-line/invocation.ts'
import type { CliIo } from '../shared/io/cli-io.ts'
import { readServerConfig } from './probe-view.ts'

const PASS_SECRETS_KEY = 'baton.fencing.shell.pass-secrets'
const NOTHING: Trial = { problems: [], directories: [], narrowPorts: [], hadoopFencing: [] }
const NO_FILES = { sites: [], servers: [], problems: [], refusals: [], addresses: new Map() }

export async function tryPart(given: Invocation, part: Part, path: string): Promise<Trial> {
  try {
    return await (part === 'server'
      ? tryServer(given.io, path)
      : tryHadoopDaemon(given, part, path))
  } catch (error) {
    return { ...NOTHING, problems: listProblems(error).map(sentence) }
  }
}

function sentence({ key, why }: Pick<Refusal, 'key' | 'why'>): string {
  return why.includes(key) ? why : `${key}: ${why}`
}

async function realPaths(paths: readonly string[]): Promise<readonly string[]> {
  const real = paths.map(async path => (await realpath(path).catch(notReadable)) ?? resolve(path))
  return [...new Set(await Promise.all(real))]
}

async function tryServer(io: CliIo, file: string): Promise<Trial> {
  const config = await readServerConfig(io, file)
  const server = {
    name: SERVER.name,
    config,
    isHere: true,
    myId: config.quorum?.myId,
    changedMembership: undefined,
  }
  const { refusals } = await tryDaemons(io, { ...NO_FILES, servers: [server] }, [])
  return {
    ...NOTHING,
    problems: refusals.map(sentence),
    directories: await realPaths([config.dataDir, config.dataLogDir]),
    narrowPorts: findNarrowPorts(config),
  }
}

/** By default, ZooKeeper listens on every interface, and Baton on fewer. */
function findNarrowPorts(config: ServerConfig): Trial['narrowPorts'] {
  const addresses = {
    clientPortAddress: config.clientAddress,
    secureClientPortAddress: secureClientAddress(config),
    'metricsProvider.httpHost': config.metricsAddress,
    'admin.serverAddress': { host: config.adminHost, port: config.adminPort },
  }
  return Object.entries(addresses).flatMap(([key, address]) =>
    address === undefined || isWildcard(address.host) ? [] : { key, port: address.port },
  )
}

async function tryHadoopDaemon(given: Invocation, part: Part, directory: string): Promise<Trial> {
  const { io } = given
  const conf = await loadConfiguration(io, given, () => {})
  if (part === 'namenode') {
    return { ...NOTHING, directories: await realPaths(nameDirectoriesOf(await ownView(io, conf))) }
  }
  const { name } = part === 'zkfc' ? CONTROLLER : JOURNAL_NODE
  const site = { name, directory, isHere: true, conf }
  const { refusals } = await tryDaemons(io, { ...NO_FILES, sites: [site] }, given.overrides)
  const withoutPolicy = applyRules(
    SITE_RULES.filter(rule => rule.name === 'no-policy'),
    site,
  )
  const problems = [...refusals.filter(({ daemon }) => daemon === name), ...withoutPolicy].map(
    sentence,
  )
  if (part === 'zkfc') {
    const own = await ownView(io, conf)
    return {
      ...NOTHING,
      problems,
      options: scriptOptions(own),
      hadoopFencing: await judgeFencing(own),
    }
  }
  const { common, own } = readJournalNodeSettings(conf).editsDirectories
  const isUsed = own.size === 0 || conf.sourceOf('dfs.journalnode.edits.dir') !== 'default'
  return {
    ...NOTHING,
    problems,
    directories: await realPaths([...(isUsed ? [common] : []), ...own.values()]),
  }
}

/** Returns the configuration as this host's NameNode reads it. */
async function ownView(io: CliIo, all: Configuration): Promise<Configuration> {
  const [own] = await findOwnNameNodes(io, await io.runtime(), all)
  return own === undefined ? all : promoteKeys(all, own.nameserviceId, own.namenodeId)
}

/** Hadoop gives a fencing script every key, and the script may need one such as a password. */
function scriptOptions(conf: Configuration): readonly string[] {
  const hasScript = /\bshell\s*\(/.test(conf.get(FENCING_METHODS_KEY) ?? '')
  const isSecret = secretKeys(conf)
  const hasSecret = [...conf.keys()].some(key => isSecret(key) && conf.sourceOf(key) !== 'default')
  const isDecided = conf.get(PASS_SECRETS_KEY) !== undefined
  return hasScript && hasSecret && !isDecided ? ['-D', `${PASS_SECRETS_KEY}=true`] : []
}

/** Hadoop's controller has no lease, and its ssh client reads fewer kinds of keys. */
async function judgeFencing(conf: Configuration): Promise<Trial['hadoopFencing']> {
  const methods = (conf.get(FENCING_METHODS_KEY) ?? '')
    .split('\n')
    .map(line => line.replace(/#.*/, '').trim())
    .filter(Boolean)
  const addMethod = `Add a method that switches the host off to ${FENCING_METHODS_KEY}, or else shell(/bin/true).`
  if (methods.length === 0) {
    return [
      {
        text: "Hadoop's controller does not start without a fencing method.",
        remedy: addMethod,
        isFatal: true,
      },
    ]
  }
  if (!methods.some(needsHost)) return []
  const isAlone = methods.every(needsHost)
  const paths = conf.getTrimmedStrings(SSH_KEYS.keyFiles.key)
  const files = await Promise.all(
    paths.map(async path => ({ path, text: (await read(path)) || undefined })),
  )
  const noKey = {
    kind: 'unusable',
    why: `Hadoop's sshfence needs a key in ${SSH_KEYS.keyFiles.key}`,
  }
  const fault = paths.length === 0 ? noKey : findHadoopKeyFault(files)
  const remedy = `Create a key with ${CREATE_KEY_FOR_HADOOP}, authorize it on the other NameNodes' hosts, and name it in ${SSH_KEYS.keyFiles.key}.`
  const hostLoss = "With sshfence alone, Hadoop's controller cannot fail over when a host is lost."
  return [
    ...(fault
      ? [{ text: `${fault.why}.`, remedy, isFatal: isAlone && fault.kind === 'unusable' }]
      : []),
    ...(isAlone ? [{ text: hostLoss, remedy: addMethod, isFatal: false }] : []),
  ]
}
