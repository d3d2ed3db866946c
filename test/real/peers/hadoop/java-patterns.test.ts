import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Configuration, openWebServerTls } from '@baton/hadoop'
import { silentLogger } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { AuthToLocal, JAVA_SUITES, JavaPattern, opensslCipher } from '@baton/security'
import { SimRandom } from '@baton/simulation'
import { afterAll, expect, test } from 'vitest'
import { globPattern } from '../../../../packages/hadoop/src/security/glob-pattern.ts'
import { run } from '../../../support/child.ts'
import { classesOf, javaCommand } from '../../../support/java.ts'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'

/*
 * Applies the same patterns with Java and with Baton. Baton may refuse a pattern, but it must never
 * give another answer.
 */
const { path: directory, remove } = temporaryDirectory('patterns')
afterAll(remove)

const COUNT = Number(process.env['PATTERN_COUNT'] ?? 3_000)
const random = new SimRandom(process.env['PATTERN_SEED'] ?? '1')
const words = text => text.trim().split(/\s+/)
const some = (parts, countMax) =>
  Array.from({ length: 1 + random.int(countMax) }, () => parts[random.int(parts.length)]).join('')

const PLAIN = words(String.raw`a a b B 1 . . - @ é \. \w \W \d \s \S ^ $ \A \z \Z | |`)
const UNUSUAL =
  words(String.raw`\Qa.\E \Q \E \p{Alpha} \P{Punct} \p{Upper} \x41 \u0062 \n \1 \h \b \B
  (?i) (?i) (?-i) (?s) (?m) (?x) [ab] [^a] [a-c] [Z-a] [\w-.] []a] [a-] [a&&b] [ [^ ] } ( ) \ #`)
const QUANTIFIERS = ['', '', '', '', ...words('* + ? *? +? ?? {2} {0,2} {1,}? *+')]
const GROUPS = words('( ( ( (?: (?i: (?<n> (?= (?! (?<= (?<! (?>')
const LETTERS = [...'aaabbAB1.-@_] \né', 'É', '\r', '\u00a0', '\u0301']
const REPLACEMENTS = words(String.raw`x x < $0 $0 $1 $1 $2 $11 \$ \\ $& $$ \n`).concat('${n}')
const GLOB = words(
  String.raw`a a b B 1 . * * ? [ab] [!a] [^a] [a-c] {a,b} { } , [ ] ! ^ $ ( | + \d \* -`,
)

function expression(depth) {
  const terms = Array.from({ length: 1 + random.int(3) }, () => {
    const kind = random.int(10)
    if (kind < 3 && depth > 0) return `${some(GROUPS, 1)}${expression(depth - 1)})`
    return some(kind < 8 ? PLAIN : UNUSUAL, 1)
  })
  return terms.map(term => term + (random.int(2) === 0 ? some(QUANTIFIERS, 1) : '')).join('')
}

async function askJava(kind, questions) {
  const file = join(directory, kind)
  const encode = text => Buffer.from(text).toString('base64')
  const lines = questions.map(([a, b, c = '']) => [kind, a, b, c].map(encode).join(' '))
  writeFileSync(file, lines.join('\n'))
  const program = javaCommand('hadoop', 'Patterns', { classPath: [classesOf('Patterns')] })
  const { stdout } = await run([...program, file])
  const answers = stdout.split('\n').slice(0, -1)
  expect(answers).toHaveLength(questions.length)
  return answers.map(line => Buffer.from(line, 'base64').toString())
}

/** Returns how many of the patterns that Java accepts Baton refuses, as a share. */
async function compare(kind, questions, answer) {
  const javas = await askJava(kind, questions)
  const rows = questions.map((question, at) => {
    const row = { question, java: javas[at] }
    try {
      return { ...row, baton: answer(...question) }
    } catch (error) {
      if (error instanceof SyntaxError) return { ...row, baton: 'refused' }
      if (error instanceof RangeError) return { ...row, baton: 'error' }
      throw error
    }
  })
  const wrong = rows.filter(({ java, baton }) => baton !== java && baton !== 'refused')
  expect(wrong.slice(0, 10)).toEqual([])
  const valid = rows.filter(({ java }) => java !== 'error')
  return valid.filter(({ baton }) => baton === 'refused').length / valid.length
}

test('random regular expressions match and replace as in Java, or are refused', async () => {
  const questions = Array.from({ length: COUNT }, () => [
    expression(2),
    some(LETTERS, 5),
    some(REPLACEMENTS, 2),
  ])
  const refused = await compare('regex', questions, (source, text, to) => {
    const pattern = new JavaPattern(source)
    const [first, all] = ['first', 'all'].map(which => pattern.replace(text, to, which))
    return `${pattern.matches(text)} ${first} ${all}`
  })
  expect(refused).toBeLessThan(0.5)
})

test('random patterns for principals match as in Hadoop, or are refused', async () => {
  const questions = Array.from({ length: COUNT }, () => [some(GLOB, 4), some([...'aabB1.,^!*'], 3)])
  const refused = await compare('glob', questions, (glob, text) =>
    String(globPattern(glob).matches(text)),
  )
  expect(refused).toBeLessThan(0.02)
})

test("the auth_to_local rules that vendors write give Hadoop's short names", async () => {
  const rules = words(String.raw`
    RULE:[1:$1@$0](.*@\QCORP.TEST\E$)s/@\QCORP.TEST\E$//
    RULE:[2:$1@$0](.*@\QCORP.TEST\E$)s/@\QCORP.TEST\E$///L
    RULE:[1:$1@$0](\Qhdfs@CORP.TEST\E)s/.*/nobody/RULE:[1:$1]
    RULE:[1:$1@$0]s/(?i)@corp.test///L
    RULE:[2:$1@$0]([jn]n@CORP.TEST)s/.*/hdfs/
    RULE:[2:$1@$0](nn@.*)s/.*/hdfs/g
    RULE:[1:$1](\A\p{Upper}\p{Lower}+\z)s/^(.)(.*)?$/$2.$1_$0/
    RULE:[2:$1;$2](^.*;h\d\..*$)s/^(?<service>\w+);(\w+).*$/$2\$/
    RULE:[1:$2]RULE:[1:$1]
    RULE:[1:$1$]
    RULE:[1:$1]s/l/$1/`)
  const principals = words('Alice@CORP.TEST hdfs@CORP.TEST bob@CORPxTEST nn/h1.test@CORP.TEST')
  const questions = rules.flatMap(rule => principals.map(principal => [rule, principal]))
  const refused = await compare('rules', questions, (text, principal) =>
    new AuthToLocal({ rules: text, defaultRealm: '', isStrict: true }).shortName(principal),
  )
  expect(refused).toBe(0)
})

test('a web port offers the cipher suites that Jetty selects', async () => {
  const questions = [
    ['.*', 'TLS_RSA_WITH_AES_128_CBC_SHA'],
    ['.*', '^.*_(MD5|SHA|SHA1)$'],
    ['TLS_ECDHE_.*', 'CBC'],
    ['(?i).*_gcm_.*', String.raw`\QTLS_DHE\E.*`],
  ]
  const javas = await askJava('suites', questions)
  for (const [at, [included, excluded]] of questions.entries()) {
    const conf = Configuration.fromEntries([
      ['ssl.server.keystore.location', join(ROOT, 'packages/security/test/key-stores/key.p12')],
      ['ssl.server.keystore.password', 'secret'],
      ['ssl.server.include.cipher.list', included],
      ['ssl.server.exclude.cipher.list', excluded],
    ])
    const tls = await openWebServerTls(conf, { ...createNodeRuntime(), logger: silentLogger })
    const expected = words(javas[at]).filter(suite => JAVA_SUITES.includes(suite))
    expect(tls().ciphers.split(':').sort()).toEqual(expected.map(opensslCipher).sort())
  }
})
