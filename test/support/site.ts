import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from './paths.ts'

const PROPERTY =
  /<property>\s*<name>([^<]+)<\/name>\s*<value>([\s\S]*?)<\/value>[\s\S]*?<\/property>/g

/** Returns the properties of a sample file in `deploy`. */
export function sampleProperties(file: string): Map<string, string> {
  const text = readFileSync(join(ROOT, 'deploy', file), 'utf8').replace(/<!--[\s\S]*?-->/g, '')
  return new Map([...text.matchAll(PROPERTY)].map(([, name = '', value = '']) => [name, value]))
}

const LOG4J = `log4j.rootLogger=INFO,c
log4j.appender.c=org.apache.log4j.ConsoleAppender
log4j.appender.c.target=System.err
log4j.appender.c.layout=org.apache.log4j.PatternLayout
log4j.appender.c.layout.ConversionPattern=%d{ISO8601} %p %c{2} %m%n
`

/**
 * Writes the sample core-site.xml and hdfs-site.xml into `directory`. The properties in `replaced`
 * override those of the samples, and the value undefined removes a property. It also configures
 * Java daemons to log to standard error.
 */
export function writeSite(
  directory: string,
  replaced: {
    readonly core: Readonly<Record<string, string | undefined>>
    readonly hdfs: Readonly<Record<string, string | undefined>>
  },
): void {
  mkdirSync(directory, { recursive: true })
  writeFileSync(join(directory, 'log4j.properties'), LOG4J)
  for (const [name, values] of [
    ['core-site.xml', replaced.core],
    ['hdfs-site.xml', replaced.hdfs],
  ] as const) {
    const properties = sampleProperties(name)
    for (const [key, value] of Object.entries(values)) {
      if (value === undefined) properties.delete(key)
      else properties.set(key, escape(value))
    }
    const rows = [...properties].map(
      ([key, value]) => `  <property><name>${key}</name><value>${value}</value></property>`,
    )
    const xml = `<?xml version="1.0"?>\n<configuration>\n${rows.join('\n')}\n</configuration>\n`
    writeFileSync(join(directory, name), xml)
  }
}

function escape(value: string): string {
  return value.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
}
