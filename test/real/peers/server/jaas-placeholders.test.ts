import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { JaasError, JaasFile } from '@baton/security'
import { afterAll, expect, test } from 'vitest'
import { run } from '../../../support/child.ts'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'

const { path: directory, remove } = temporaryDirectory('jaas')
afterAll(remove)

const PROPERTIES = new Map([
  ['a', 'secret'],
  ['nested', '${a}'],
  ['empty', ''],
  ['dollar', '$&$1'],
  // The JDK's own security property overrides this one.
  ['policy.expandProperties', 'false'],
])
const PIECES = ['', 'x', '$', '${', '{', '}', '}}', '${{', '${}', '${/}', '${a}', '${empty}']
const VALUES = [
  ...PIECES.flatMap(a => PIECES.flatMap(b => PIECES.map(c => a + b + c))),
  ...['nested', 'dollar', 'unset', ' a', 'A', 'a:-x', 'env.HOME'].map(name => `\${${name}}`),
  ...['user.name', 'user.home', 'file.separator', 'path.separator'].map(name => `\${${name}}`),
  '\\${a}',
]

function readWithBaton(text) {
  try {
    const file = new JaasFile(text, 'jaas.conf', name => PROPERTIES.get(name))
    return `[${file.server('Server').passwords.get('bob')}]`
  } catch (error) {
    if (error instanceof JaasError) return 'error'
    throw error
  }
}

test("the placeholders in a JAAS file are expanded as by the JDK's ConfigFile", async () => {
  const texts = VALUES.map(value => `Server { x.DigestLoginModule required user_bob="${value}"; };`)
  const files = texts.map((text, at) => {
    writeFileSync(join(directory, `${at}`), text)
    return join(directory, `${at}`)
  })
  const flags = [...PROPERTIES].map(([name, value]) => `-D${name}=${value}`)
  const program = join(ROOT, 'test/real/peers/java/JaasValues.java')
  const { stdout } = await run(['java', '-XX:TieredStopAtLevel=1', ...flags, program, ...files])
  const javas = stdout.split('\n')
  expect(texts.map(text => [text, readWithBaton(text)])).toEqual(
    texts.map((text, at) => [text, javas[at]]),
  )
})
