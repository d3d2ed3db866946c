/* The sample for HAProxy, and the changes to it that the manual describes. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from '../../../support/paths.ts'

const shipped = (name: string): string => readFileSync(join(ROOT, 'deploy', name), 'utf8')

/** Runs HAProxy in the foreground. The path of its configuration must follow. */
export const HAPROXY = ['/usr/sbin/haproxy', '-db', '-f']
export const SAMPLE = shipped('conf/haproxy.cfg')

/** Returns the first code block below a heading of the manual's page. */
export function blockOf(heading: string): string {
  const [, section] = shipped('manual/proxy.md').split(`## ${heading}\n`)
  return section.split(/^```.*\n/m)[1]
}

export function withTls(config: string): string {
  return config.replaceAll(/^ *(bind|server) .*\n/gm, '') + blockOf('TLS')
}

export function askingControllers(config: string): string {
  return config.replace(/option httpchk .*\n/, blockOf('Older releases of Hadoop'))
}

/** Replaces each key of `values` in the configuration with its value. */
export function fillIn(config: string, values: Readonly<Record<string, string>>): string {
  return Object.entries(values).reduce((text, [from, to]) => text.replaceAll(from, to), config)
}
