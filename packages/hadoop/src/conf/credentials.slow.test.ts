import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterAll, expect, test } from 'vitest'
import { Configuration } from './configuration.ts'
import { getPassword } from './credentials.ts'
import { getIndirectPassword } from './indirection.ts'

/**
 * Created with `hadoop credential create zk.pass -provider localjceks://file/...`, without setting
 * a store password.
 */
const STORE = fileURLToPath(
  new URL('../../../security/test/key-stores/credentials.jceks', import.meta.url),
)
const PATH = 'hadoop.security.credential.provider.path'
const { disk } = createNodeRuntime()
const directory = mkdtempSync(join(tmpdir(), 'baton-credentials-'))
afterAll(() => rmSync(directory, { recursive: true }))

function load(entries, env = {}) {
  const provider = [PATH, `user:///, localjceks://file${STORE}`]
  const overrides = [provider, ...Object.entries(entries)]
  return Configuration.load({ disk, env, overrides })
}

test('a password in the credential store overrides the password in the site files', async () => {
  const conf = await load({ 'zk.pass': 'in the file', other: '@/nowhere' })
  expect(await getPassword(conf, 'zk.pass', disk)).toBe('digest:hdfs-zkfcs:sécret')
  expect(await getIndirectPassword(conf, 'zk.pass', disk)).toBe('digest:hdfs-zkfcs:sécret')
  expect(await getPassword(conf, 'other', disk)).toBe('@/nowhere')
})

test('passwords in the site files are ignored if the clear-text fallback is off', async () => {
  const conf = await load({ other: 'x', 'hadoop.security.credential.clear-text-fallback': 'false' })
  expect(await getPassword(conf, 'other', disk)).toBeUndefined()
})

test("the credential store's password comes from the environment or from the configured password file", async () => {
  const key = 'hadoop.security.credstore.java-keystore-provider.password-file'
  const file = join(directory, 'password')
  writeFileSync(file, 'none\n')
  expect(await getPassword(await load({ [key]: file }), 'zk.pass', disk)).toContain('digest')
  const wrong = await load({ [key]: file }, { HADOOP_CREDSTORE_PASSWORD: 'wrong' })
  await expect(getPassword(wrong, 'zk.pass', disk)).rejects.toThrow(
    /provider\.path.*the password is incorrect: set the store's password with HADOOP_CREDSTORE_PASSWORD or/,
  )
})

test.each(['jceks://hdfs@nn1:8020/s3.jceks', 'jceks://hdfs/s3.jceks'])(
  'the credential store %s in HDFS is skipped with a warning',
  async provider => {
    const warnings: string[] = []
    const overrides = [[PATH, `${provider},localjceks://file${STORE}`]] as const
    const conf = await Configuration.load({
      disk,
      env: {},
      overrides,
      warn: text => warnings.push(text),
    })
    expect(await getPassword(conf, 'zk.pass', disk)).toContain('digest')
    expect(await getPassword(conf, 'ha.zookeeper.auth', disk)).toBeUndefined()
    expect(warnings).toEqual([expect.stringContaining(`${provider} is skipped`)])
  },
)

test.each([
  ['jceks://s3a@bucket/a.jceks', 'only local credential stores are supported'],
  ['bcfks://file/a', 'only jceks and localjceks providers are supported'],
])('looking up a password fails with the credential provider %s', async (provider, text) => {
  const conf = await load({ [PATH]: provider })
  await expect(getPassword(conf, 'zk.pass', disk)).rejects.toThrow(text)
})
