/** `baton client-config`: prints the settings for HDFS clients as Hadoop XML or as JSON. */
import { ConfigurationError, escapeXml } from '@baton/hadoop'
import {
  clientSettings,
  type ClientSetting,
  type SettingsGroup,
} from '@baton/diagnosis/client-config/client-settings'
import {
  explainFastVariant,
  fastVariant,
  offerFastVariant,
} from '@baton/diagnosis/client-config/fast-variant'
import { loadNearest } from '../shared/cluster/load-nearest.ts'
import { oneNameservice } from '../shared/cluster/named-nameservice.ts'
import { identifyNameservices, routersAmong } from '../shared/cluster/routers.ts'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import type { Invocation } from '../shared/command-line/invocation.ts'
import { linesText, printJson } from '../shared/io/print.ts'
import { detectPage, wrap } from '../shared/io/text-page.ts'

interface Options {
  readonly ns?: string
  readonly fast?: true
  readonly json?: true
}

const XML_PAGE = { columns: 96, hasColours: false }
const BEHIND_ROUTERS =
  "Run baton client-agent on the Routers' hosts, so that they leave a lost NameNode host. If a Router's own host is lost, its clients still wait for 2 minutes or more."

export async function runClientConfig(given: Invocation<Options>): Promise<number> {
  const { io, options } = given
  const conf = await loadNearest(io, given)
  const nameservice = oneNameservice(conf, options.ns)
  const isFast = options.fast === true
  const identified = await identifyNameservices(io, conf, { ns: nameservice })
  if (routersAmong(identified).length > 0) {
    if (isFast) {
      const text = `the servers of ${nameservice} are Routers, behind which --fast could make a call run twice. ${BEHIND_ROUTERS}`
      throw new ConfigurationError([{ text, remedy: BEHIND_ROUTERS }])
    }
    const heading = [`The servers of ${nameservice} are Routers.`, BEHIND_ROUTERS]
    print(given, heading, clientSettings(conf, nameservice, undefined, 'Routers'))
    return EXIT.ok
  }
  const variant = fastVariant(conf, nameservice)
  const groups = clientSettings(conf, nameservice, isFast ? variant : undefined)
  const heading = isFast ? explainFastVariant(conf, variant) : offerFastVariant(variant)
  print(given, heading, groups)
  // The user must see the risks even if the output goes into a file or a program.
  if (isFast) io.stderr(linesText(heading.flatMap(text => wrap(text, detectPage(io), '   '))))
  return EXIT.ok
}

function print(
  { io, options }: Invocation<Options>,
  heading: readonly string[],
  groups: readonly SettingsGroup[],
): void {
  if (options.json === true) printJson(io, toJson(groups))
  else io.stdout(toXml([{ heading, settings: [] }, ...groups]))
}

function toJson(groups: readonly SettingsGroup[]): Record<string, string> {
  const all = groups.flatMap(({ settings }) => settings)
  return Object.fromEntries(all.map(({ key, value }) => [key, value]))
}

function toXml(groups: readonly SettingsGroup[]): string {
  const body = groups.flatMap(({ heading, settings }) => [
    '',
    comment(heading),
    ...settings.flatMap(propertyLines),
  ])
  return linesText(['<?xml version="1.0"?>', '<configuration>', ...body, '</configuration>'])
}

function comment(paragraphs: readonly string[]): string {
  const text = paragraphs.flatMap(each => wrap(each, XML_PAGE, '')).join('\n       ')
  // XML does not allow `--` in a comment, and the name of a nameservice may contain it.
  return `  <!-- ${text.replaceAll(/-(?=-)/g, '- ')} -->`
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
