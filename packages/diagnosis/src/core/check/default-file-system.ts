/** Finds the settings with which a client does not reach HDFS (Hadoop 3.4 `FileSystem.get`). */
import { getNameServiceIds, type Configuration } from '@baton/hadoop'
import { editDistance, nearest } from '@baton/runtime'
import type { Found } from './findings.ts'
import { HOST_NAME_RULE, isJavaHostName } from './java-host-names.ts'
import { about, findFilesThatSet, isSet, nameservicesOf } from './name-nodes.ts'

export const DEFAULT_FS = 'fs.defaultFS'
export const PROVIDER = 'dfs.client.failover.proxy.provider'
const PROVIDERS = [
  'ConfiguredFailoverProxyProvider',
  'IPFailoverProxyProvider',
  'ObserverReadProxyProvider',
  'ObserverReadProxyProviderWithIPFailover',
  'RequestHedgingProxyProvider',
  'RouterObserverReadConfiguredFailoverProxyProvider',
  'RouterObserverReadProxyProvider',
].map(name => `org.apache.hadoop.hdfs.server.namenode.ha.${name}`)

/** Returns the parts of the default file system. Hadoop puts `hdfs://` before a value without a slash. */
function readDefault(conf: Configuration) {
  const value = conf.getTrimmed(DEFAULT_FS) ?? 'file:///'
  const uri = value === 'local' ? 'file:///' : value.includes('/') ? value : `hdfs://${value}`
  const [, scheme = '', authority = ''] = /^([\w+.-]+):(?:\/\/([^/]*))?/.exec(uri) ?? []
  const host = authority.replace(/^.*@|:\d*$/g, '').replace(/^\[(.*)\]$/, '$1')
  return { scheme, authority, host }
}

function adviseDefault(conf: Configuration): string {
  const name = nameservicesOf(conf)[0] ?? 'NAMESERVICE'
  return isJavaHostName(name)
    ? `set ${DEFAULT_FS} to hdfs://${name} in core-site.xml`
    : `rename the nameservice ${name} in the clients' files, both in ${DEFAULT_FS} and in every key and value that names it`
}

/** A client may get the variable from its own environment, or from a flag of its JVM. */
function hasOpenVariable(value: string): boolean {
  return /\$\{.+\}/.test(value)
}

/** Finds the values on which every client fails. */
export function findClientRefusals(conf: Configuration): readonly Found[] {
  const why = whyRefused(conf)
  const ofDefault = why === undefined ? [] : [about(conf, DEFAULT_FS, why, adviseDefault(conf))]
  return [...ofDefault, ...nameservicesOf(conf).flatMap(name => findMisspeltProvider(conf, name))]
}

function whyRefused(conf: Configuration): string | undefined {
  const { scheme, host } = readDefault(conf)
  const value = conf.getTrimmed(DEFAULT_FS) ?? ''
  if (value === '' || hasOpenVariable(value)) return undefined
  if (scheme === '') return "has no scheme such as hdfs://, so Hadoop's client refuses it"
  if (scheme === 'hdfs') {
    if (host === '') return "names no nameservice after hdfs://, so Hadoop's client refuses it"
    if (isJavaHostName(host)) return undefined
    return `Hadoop's client refuses "${host}", also as the name of a nameservice: ${HOST_NAME_RULE}`
  }
  const isTypo = /^[dfhs]{3,5}$/i.test(scheme) && !conf.has(`fs.${scheme}.impl`)
  return isTypo ? `Hadoop's client knows no file system of the kind ${scheme}` : undefined
}

/** A site may have a provider of its own, so a valid class name counts only as a near miss. */
function findMisspeltProvider(conf: Configuration, name: string): readonly Found[] {
  const key = `${PROVIDER}.${name}`
  const value = conf.getTrimmed(key) ?? ''
  if (value === '' || hasOpenVariable(value) || PROVIDERS.includes(value)) return []
  const meant = PROVIDERS.find(one => one.endsWith(`.${value}`) || editDistance(one, value) <= 2)
  if (meant === undefined && /^[\w.$]+$/.test(value)) return []
  const remedy = `set it to ${meant ?? PROVIDERS[0]}`
  return [about(conf, key, 'names no class of Hadoop, so clients fail', remedy)]
}

/**
 * Finds a default file system that is probably not the intended one. The files of a daemon need
 * none, so without `isClient` its mere absence is no finding.
 */
export function findOtherDefault(conf: Configuration, isClient: boolean): readonly Found[] {
  if (nameservicesOf(conf).length === 0) return []
  const { scheme, authority } = readDefault(conf)
  const remedy = adviseDefault(conf)
  const result = 'so applications write to their local disk instead of HDFS'
  if (!isSet(conf, DEFAULT_FS) || conf.getTrimmed(DEFAULT_FS) === '') {
    const typo = nearest(
      DEFAULT_FS,
      [...conf.keys()].filter(key => key !== DEFAULT_FS),
    )
    if (typo === undefined && !isClient) return []
    const why = `is not set${typo === undefined ? '' : ` (the files have ${typo})`}, ${result}`
    return [
      { key: DEFAULT_FS, files: findFilesThatSet(conf, typo ?? 'dfs.nameservices'), why, remedy },
    ]
  }
  if (scheme === 'file') return [about(conf, DEFAULT_FS, `is local, ${result}`, remedy)]
  const names = getNameServiceIds(conf)
  const isKnown = names.includes(authority) || conf.has(`${PROVIDER}.${authority}`)
  // With a domain or a port, it may be a NameNode or a Router.
  if (scheme !== 'hdfs' || isKnown || !isJavaHostName(authority) || authority.includes('.'))
    return []
  const meant = nearest(authority, names)
  if (meant === undefined) return []
  const why = `${authority} is not in dfs.nameservices, so clients take it for the name of a host`
  return [about(conf, DEFAULT_FS, why, `set it to hdfs://${meant}`)]
}
