/** `baton client-config`: prints the settings for HDFS clients as Hadoop XML or as JSON. */
import { loadNearest } from '../shared/cluster/load-nearest.ts'
import { oneNameservice } from '../shared/cluster/named-nameservice.ts'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import type { Invocation } from '../shared/command-line/invocation.ts'
import { linesText, printJson } from '../shared/io/print.ts'
import { clientSettings, type ClientSetting, type SettingsGroup } from './client-settings.ts'

interface Options {
  readonly ns?: string
  readonly json?: true
}

export async function runClientConfig(given: Invocation<Options>): Promise<number> {
  const { io, options } = given
  const conf = await loadNearest(io, given)
  const groups = clientSettings(conf, oneNameservice(conf, options.ns))
  if (options.json === true) printJson(io, toJson(groups))
  else io.stdout(toXml(groups))
  return EXIT.ok
}

function toJson(groups: readonly SettingsGroup[]): Record<string, string> {
  const all = groups.flatMap(({ settings }) => settings)
  return Object.fromEntries(all.map(({ key, value }) => [key, value]))
}

function toXml(groups: readonly SettingsGroup[]): string {
  const body = groups.flatMap(({ heading, settings }) => [
    '',
    // XML does not allow `--` in a comment, and the name of a nameservice may contain it.
    `  <!-- ${heading.join('\n       ').replaceAll(/-(?=-)/g, '- ')} -->`,
    ...settings.flatMap(propertyLines),
  ])
  return linesText(['<?xml version="1.0"?>', '<configuration>', ...body, '</configuration>'])
}

function propertyLines({ key, value, reason }: ClientSetting): readonly string[] {
  return [
    '  <property>',
    `    <name>${escapeXml(key)}</name>`,
    `    <value>${escapeXml(value)}</value>`,
    `    <description>${escapeXml(reason)}</description>`,
    '  </property>',
  ]
}

function escapeXml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
}
