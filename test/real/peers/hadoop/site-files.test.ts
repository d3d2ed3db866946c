import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Configuration, ConfigurationError } from '@baton/hadoop'
import { NodeDisk } from '@baton/runtime/node'
import { afterAll, expect, test } from 'vitest'
import { run } from '../../../support/child.ts'
import { javaCommand } from '../../../support/java.ts'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'

/*
 * Reads the same core-site.xml, in the encodings and styles that people use, with Hadoop and with
 * Baton.
 */
const { path: directory, remove } = temporaryDirectory('site-files')
afterAll(remove)

const utf8 = new TextEncoder()
const property = (name, value) => `<property><name>${name}</name><value>${value}</value></property>`
const site = body => `<?xml version="1.0"?>\n<configuration>${body}</configuration>`

/** Returns a file that declares `encoding` and has `bytes` as a property's value. */
function inEncoding(encoding, bytes) {
  const [before, after] = site(property('a', '|'))
    .replace('?>', ` encoding="${encoding}"?>`)
    .split('|')
  return Buffer.concat([utf8.encode(before), Buffer.from(bytes), utf8.encode(after)])
}

const utf16 = text => Buffer.from(`\ufeff${text}`, 'utf16le')
const XI = 'xmlns:xi="http://www.w3.org/2001/XInclude"'

/** For each case: the content of core-site.xml, and other files in its directory. */
const FILES = {
  gbk: [inEncoding('GBK', [0xd6, 0xd0, 0x81, 0x40])],
  gb18030: [inEncoding('GB18030', [0xd6, 0xd0])],
  big5: [inEncoding('Big5', [0xa4, 0xa4])],
  shiftJis: [inEncoding('Shift_JIS', [0x93, 0xfa, 0xb1])],
  eucKr: [inEncoding('EUC-KR', [0xc7, 0xd1])],
  windows1251: [inEncoding('windows-1251', [0xdf])],
  windows1252: [inEncoding('windows-1252', [0x80, 0xe9])],
  latin1: [inEncoding('ISO-8859-1', [0xe9])],
  latin2: [inEncoding('ISO-8859-2', [0xb3])],
  utf16LittleEnd: [utf16(site(property('a', '中')).replace('?>', ' encoding="UTF-16"?>'))],
  utf16BigEnd: [utf16(site(property('a', '中')).replace('?>', ' encoding="UTF-16"?>')).swap16()],
  windowsLineEnds: [
    utf8.encode(`\ufeff${site(property('a', ' x\r\ny ')).replaceAll('\n', '\r\n')}`),
  ],
  entities: [
    `<!DOCTYPE configuration [<!ENTITY q "z"><!ENTITY r "&q;&#65;">]>` +
      `<configuration>${property('a', '&r;&lt;&#x4e2d;')}</configuration>`,
  ],
  attributes: [
    site('<property name="a" value="1"/><property name="b"><value>2</value></property>'),
  ],
  oneProperty: [
    `<configuration ${XI}><xi:include href="one.xml"/>${property('b', '2')}</configuration>`,
    { 'one.xml': property('a', '1') },
  ],
  fallback: [
    `<configuration ${XI}><xi:include href="gone.xml"><xi:fallback>${property('a', '1')}` +
      '</xi:fallback></xi:include></configuration>',
  ],
  // Both refuse the following files.
  wrongBytes: [inEncoding('UTF-8', [0xd6, 0xd0])],
  bareAmpersand: [site(property('a', 'x & y'))],
  twoRoots: [`${site('')}<configuration/>`],
}

function write([text, others = {}], name) {
  const folder = join(directory, name)
  mkdirSync(folder)
  writeFileSync(join(folder, 'core-site.xml'), text)
  for (const [file, content] of Object.entries(others)) writeFileSync(join(folder, file), content)
  return folder
}

async function ours(folder) {
  try {
    const conf = await Configuration.load({ directory: folder, disk: new NodeDisk(), env: {} })
    const own = [...conf.keys()].filter(key => conf.sourceOf(key) !== 'default').sort()
    return own.map(key => `${key}=${conf.getRaw(key).replaceAll('\n', '\\n')}`)
  } catch (error) {
    if (error instanceof ConfigurationError) return ['refused']
    throw error
  }
}

test('Baton reads the same values from site files as Hadoop', async () => {
  const folders = Object.entries(FILES).map(([name, content]) => write(content, name))
  const program = join(ROOT, 'test/real/peers/java/SiteFiles.java')
  const { stdout } = await run([...javaCommand('hadoop', program), ...folders])
  const lines = stdout.split('\n').filter(line => line !== '')
  for (const [at, folder] of folders.entries()) {
    const end = lines.indexOf(folders[at + 1] ?? '')
    const javas = lines.slice(lines.indexOf(folder) + 1, end < 0 ? undefined : end)
    expect(javas, folder).not.toEqual([])
    expect(await ours(folder), folder).toEqual(javas)
  }
})
