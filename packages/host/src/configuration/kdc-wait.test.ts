import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Configuration } from '@baton/hadoop'
import { afterAll, expect, test } from 'vitest'
import { KDC_RULES, applyRules } from '@baton/diagnosis/check'
import { emptyHost } from '../../../cli/test/test-io.ts'
import { readKdcFiles } from './kdc-wait.ts'

const root = mkdtempSync(join(tmpdir(), 'baton-krb5-'))
afterAll(() => rmSync(root, { recursive: true }))
const TWO = 'kdc = a\n kdc = b'

async function check(file, script = '') {
  writeFileSync(join(root, 'hadoop-env.sh'), script)
  const conf = Configuration.fromEntries([['hadoop.security.authentication', 'kerberos']])
  const io = { env: { KRB5_CONFIG: file }, localAddresses: () => [], host: emptyHost }
  return applyRules(KDC_RULES, await readKdcFiles({ conf, directory: root }, io))
}

test.each([
  ['', TWO, '90 s'],
  ['', '', '90 s'],
  ['', 'kdc = a\n # kdc = b', undefined],
  ['kdc_timeout = 10000\n max_retries = 1', `${TWO}\n`.repeat(9), undefined],
  ['kdc_timeout = 10000\n max_retries = 1', TWO, '10 s'],
  ['kdc_timeout = 10000\n max_retries = 1', '', '10 s'],
  ['kdc_timeout = 3000', TWO, '9 s'],
  ['kdc_timeout = 2000', `${TWO}\n kdc_timeout = 5s`, '15 s'],
])(
  'with %j in [libdefaults] and %j in the realm, baton check warns of a wait of %s',
  async (defaults, realm, wait) => {
    const [file, included] = [join(root, 'krb5.conf'), join(root, 'krb5.conf.d')]
    mkdirSync(included, { recursive: true })
    writeFileSync(join(included, 'own'), `[libdefaults]\n default_realm = R\n ${defaults}\n`)
    writeFileSync(
      file,
      `includedir ${included}\n[realms]\n OTHER = {\n kdc = c\n }\n R = {\n ${realm}\n }\n`,
    )
    const found = (await check(file)).filter(({ rule }) => rule === 'kdc-timeout')
    expect(found.map(({ why }) => /\d+ s/.exec(why)[0])).toEqual(wait === undefined ? [] : [wait])
  },
)

const ADVISED = `kdc_timeout = 10000\n max_retries = 1\n${`${TWO}\n`.repeat(9)}`
const FLAG = '-Djava.security.krb5.conf=${HADOOP_CONF_DIR}/own.conf'
const NAMED = `export HDFS_NAMENODE_OPTS="-Xmx1g \\\r\n ${FLAG}"\r\n`

test.each([
  ['only the NameNode has the advised file', [], TWO, NAMED],
  ['the named file is missing', ['krb5-file-unreadable'], TWO, `HADOOP_OPTS=${FLAG}.gone`],
  ['the flag is a comment', ['kdc-timeout'], TWO, `# HDFS_NAMENODE_OPTS=${FLAG}`],
  ['another daemon has the flag', ['kdc-timeout'], TWO, `HDFS_SECONDARYNAMENODE_OPTS=${FLAG}`],
  ["the host's file repeats the KDCs", ['kdc-repeated'], ADVISED, ''],
  ["the NameNode's copy is outdated", ['kdc-missing'], `${TWO}\n kdc = c`, NAMED],
])('if %s, baton check finds %j', async (_case, rules, ofHost, script) => {
  for (const [name, realm] of Object.entries({ 'host.conf': ofHost, 'own.conf': ADVISED })) {
    writeFileSync(
      join(root, name),
      `[libdefaults]\ndefault_realm = R\n[realms]\nR = {\n${realm}\n}`,
    )
  }
  expect((await check(join(root, 'host.conf'), script)).map(({ rule }) => rule)).toEqual(rules)
})
