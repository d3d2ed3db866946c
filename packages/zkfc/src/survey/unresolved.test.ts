import { Configuration } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { survey } from './surveyor.ts'

const IPS = ['10.0.0.1', '10.0.0.2', '10.0.0.3']
const KERBEROS = {
  'hadoop.security.authentication': 'kerberos',
  'dfs.journalnode.kerberos.principal': 'jn/_HOST@EXAMPLE.COM',
}
const PATTERN = { ...KERBEROS, 'dfs.journalnode.kerberos.principal.pattern': 'jn/*' }
const FIXED = { ...KERBEROS, 'dfs.journalnode.kerberos.principal': 'jn/all@EXAMPLE.COM' }

test.each([
  ['one name', {}, ['jn1', ...IPS.slice(1)], ['jn1', ...IPS], ['jn1']],
  ['all addresses, without Kerberos', {}, IPS, IPS, []],
  ['all addresses, with a pattern for the principal', PATTERN, IPS, IPS, []],
  ['all addresses, with a fixed principal', FIXED, IPS, IPS, []],
  ['one address, with _HOST in the principal', KERBEROS, IPS, IPS.slice(2), []],
  ['two addresses, with _HOST in the principal', KERBEROS, IPS, IPS.slice(1), IPS.slice(1)],
])(
  'the JournalNodes that count as unresolved if the lookup fails for %s',
  async (_, keys, hosts, failed, unresolved) => {
    const network = {
      resolve: async () => [IPS[0]],
      slowLookups: () => failed.map(name => ({ name, hasFailed: true })),
    }
    const sources = {
      runtime: { clock: { after: () => () => {} }, network },
      local: { conf: Configuration.fromEntries(Object.entries(keys)) },
      journal: { configured: hosts.map(host => ({ host, port: 8485 })) },
    }
    expect(await survey(sources, { unresolved: 1000 })).toEqual({ unresolved })
  },
)
