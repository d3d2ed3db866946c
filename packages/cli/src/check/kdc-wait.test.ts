import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Configuration } from '@baton/hadoop'
import { afterAll, expect, test } from 'vitest'
import { applyRules } from '@baton/diagnosis/check'
import { KDC_RULES, readKdcWait } from './kdc-wait.ts'

const root = mkdtempSync(join(tmpdir(), 'baton-krb5-'))
afterAll(() => rmSync(root, { recursive: true }))
const TWO = 'kdc = a\n kdc = b'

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
    const conf = Configuration.fromEntries([['hadoop.security.authentication', 'kerberos']])
    const found = applyRules(KDC_RULES, await readKdcWait(conf, { KRB5_CONFIG: file }))
    expect(found.map(({ why }) => /\d+ s/.exec(why)[0])).toEqual(wait === undefined ? [] : [wait])
  },
)
