import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from './paths.ts'

/** The nameservice of the sample files. */
export const NAMESERVICE = 'mycluster'

/** The value undefined removes a property. */
export type Properties = Readonly<Record<string, string | undefined>>

/** Properties that override all others in core-site.xml and hdfs-site.xml. */
export interface SiteKeys {
  readonly core?: Properties
  readonly hdfs?: Properties
}

interface Place {
  readonly host: string
  /** The ports by their word in Hadoop's keys, such as `rpc` and `https`, or `zkfc`. */
  readonly ports: Readonly<Record<string, number>>
  readonly directory?: string
}

/** A cluster as one host sees it. Whatever is left out stays as in the sample files. */
interface ClusterDescription extends SiteKeys {
  readonly nameNodes?: readonly (Place & { readonly id: string; readonly nameservice?: string })[]
  /** The `host:port` of each JournalNode to which the `nameNodes` write. */
  readonly journalNodes?: readonly string[]
  readonly ownJournalNode?: Place
  /** Further files in the configuration directory, by name. */
  readonly files?: Readonly<Record<string, string>>
}

const PROPERTY =
  /<property>\s*<name>([^<]+)<\/name>\s*<value>([\s\S]*?)<\/value>[\s\S]*?<\/property>/g

/** Returns the properties of a sample file in `deploy/conf`. */
export function sampleProperties(file: string): Map<string, string> {
  const text = readFileSync(join(ROOT, 'deploy/conf', file), 'utf8').replace(/<!--[\s\S]*?-->/g, '')
  return new Map([...text.matchAll(PROPERTY)].map(([, name = '', value = '']) => [name, value]))
}

export const LOG4J = `log4j.rootLogger=INFO,c
log4j.logger.http.requests=WARN
log4j.appender.c=org.apache.log4j.ConsoleAppender
log4j.appender.c.target=System.err
log4j.appender.c.layout=org.apache.log4j.PatternLayout
log4j.appender.c.layout.ConversionPattern=%d{ISO8601} %p %c{2} %m%n
`

/** Writes the sample site files, adapted to a cluster. Java daemons will log to standard error. */
export function writeSite(directory: string, cluster: ClusterDescription): void {
  const sample = (name: string) => Object.fromEntries(sampleProperties(name))
  const files = {
    'log4j.properties': LOG4J,
    'core-site.xml': siteXml({ ...sample('core-site.xml'), ...cluster.core }),
    'hdfs-site.xml': siteXml({
      ...sample('hdfs-site.xml'),
      ...placeKeys(cluster),
      ...cluster.hdfs,
    }),
    ...cluster.files,
  }
  mkdirSync(directory, { recursive: true })
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text)
}

/** Returns the properties of hdfs-site.xml that say where the daemons listen and keep their data. */
export function placeKeys({
  nameNodes = [],
  journalNodes,
  ownJournalNode,
}: ClusterDescription): Properties {
  const keys: Record<string, string> = {}
  const nameservices = new Set(nameNodes.map(({ nameservice = NAMESERVICE }) => nameservice))
  for (const name of nameservices) {
    const members = nameNodes.filter(({ nameservice = NAMESERVICE }) => nameservice === name)
    keys[`dfs.ha.namenodes.${name}`] = members.map(({ id }) => id).join(',')
    const editsKey = `dfs.namenode.shared.edits.dir${nameservices.size > 1 ? `.${name}` : ''}`
    if (journalNodes) keys[editsKey] = `qjournal://${journalNodes.join(';')}/${name}`
    for (const { id, host, ports, directory } of members) {
      if (directory) keys[`dfs.namenode.name.dir.${name}.${id}`] = `file://${directory}`
      for (const [kind, port] of Object.entries(ports)) {
        if (kind === 'zkfc') keys[`dfs.ha.zkfc.port.${name}.${id}`] = String(port)
        else keys[`dfs.namenode.${kind}-address.${name}.${id}`] = `${host}:${port}`
      }
    }
  }
  const { host, ports = {}, directory } = ownJournalNode ?? {}
  if (directory) keys['dfs.journalnode.edits.dir'] = directory
  for (const [kind, port] of Object.entries(ports)) {
    keys[`dfs.journalnode.${kind}-address`] = `${host}:${port}`
  }
  return keys
}

/** Returns the text of a configuration file in Hadoop's format. */
export function siteXml(properties: Properties): string {
  const rows = Object.entries(properties).map(([key, value]) =>
    value === undefined
      ? ''
      : `  <property><name>${key}</name><value>${escape(value)}</value></property>\n`,
  )
  return `<?xml version="1.0"?>\n<configuration>\n${rows.join('')}</configuration>\n`
}

function escape(value: string): string {
  return value.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
}
