import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { Configuration, escapeXml } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'
import { applyRules } from './findings.ts'
import { PASSWORD_RULES } from './password-rules.ts'

const NOTIFY = 'baton.zkfc.notify'
const REDIS = 'baton.events.redis.url'
const METHODS = 'dfs.ha.fencing.methods'
const CHECKS = 'baton.fencing.shell.checks'
const LIST = 'hadoop.security.sensitive-config-keys'

async function check(keys: Record<string, string>, overrides = []) {
  const directory = mkdtempSync(`${tmpdir()}/passwords-`)
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const properties = Object.entries(keys).map(
    ([name, value]) =>
      `<property><name>${name}</name><value>${escapeXml(value)}</value></property>`,
  )
  writeFileSync(
    `${directory}/hdfs-site.xml`,
    `<configuration>${properties.join('')}</configuration>`,
  )
  writeFileSync(`${directory}/core-site.xml`, '<configuration/>')
  const { disk } = createNodeRuntime()
  const conf = await Configuration.load({ directory, disk, env: { PW: 'Pw-77' }, warn: () => {} })
  return applyRules(PASSWORD_RULES, { conf: conf.with(overrides) })
}

test.each([
  [NOTIFY, 'https://ops:Pw-77@chat.example.com/hook', '@/path/file'],
  [`${NOTIFY}.sales`, 'https://chat.example.com/services/T0/B0/Pw77abcdefghijklmnopqrst', '@/'],
  [NOTIFY, 'https://chat.example.com/send?access_token=Pw-77', '@/path/file'],
  [NOTIFY, 'curl -u ops:Pw-77 -d @- https://chat.example.com', '@/path/file'],
  [REDIS, 'rediss://:Pw-77@redis.example.com', '@/path/file'],
  [REDIS, 'redis://ops:${my.password}@redis.example.com', '@/path/file'],
  [CHECKS, 'shell(/opt/off) => ipmitool -U admin -P Pw-77 power status', '@/path/file'],
  ['ha.zookeeper.auth', 'digest:hdfs:Pw-77', '@/path/file'],
  [METHODS, 'sshfence\nshell(fence_ipmilan -a bmc -p Pw-77 -o off)', 'shell(/path/script)'],
  [METHODS, 'shell(racadm -r bmc -u root -p Pw-77 serveraction powerdown)', 'shell(/path/script)'],
  [METHODS, 'shell(/opt/off --password=Pw-77)', 'shell(/path/script)'],
])('%s = %s is an error that says how to move the password', async (key, value, advice) => {
  const found = await check({ [key]: value, 'my.password': 'Pw-77' })
  expect(found).toMatchObject([{ severity: 'error', key, remedy: expect.stringContaining(advice) }])
  expect(JSON.stringify(found)).not.toMatch(/Pw-?77/)
})

test.each([
  [NOTIFY, '@/etc/baton/notify'],
  ['ha.zookeeper.auth', '@/etc/baton/auth'],
  ['ha.zookeeper.auth', 'digest:hdfs:${env.PW}'],
  [METHODS, 'sshfence(hdfs:2222)\n  shell(/opt/off.sh)\n  sshfence'],
  [METHODS, 'shell(/bin/true, baton fence agent --timeout 90)'],
  [CHECKS, 'shell(/etc/fencing/power-off.sh) => /etc/fencing/check.sh'],
  ['my.service.password', 'Pw-77'],
  ['hadoop.registry.client.auth', 'kerberos'],
])('%s = %s publishes no password', async (key, value) => {
  expect(await check({ [key]: value })).toEqual([])
})

test.each([
  [NOTIFY, 'mail -s "$BATON_NEWS" admins@example.com'],
  [`${NOTIFY}.sales`, '/opt/page ops Pw-77'],
  [REDIS, 'redis://ops:${env.PW}@redis.example.com'],
  [CHECKS, 'shell(/opt/off) => /opt/status Pw-77'],
  [METHODS, 'sshfence\nshell(/opt/off ops Pw-77)'],
  [METHODS, 'shell(BMC=Pw-77 /opt/off)'],
  [METHODS, 'shell(ipmitool -P "$(cat /etc/bmc)" power off)'],
  [METHODS, 'shell(ipmitool -p 623 -f /etc/bmc power off)'],
  [METHODS, 'shell(/opt/off --password-file=/etc/bmc --password $BMC)'],
  [METHODS, 'shell(/opt/fence_nn.sh -p 8020; ssh -p 2222 root@$target_host halt)'],
])('%s = %s is not called safe, although no pattern matches', async (key, value) => {
  const found = await check({ [key]: value })
  expect(found).toMatchObject([{ severity: 'notice', key }])
  expect(JSON.stringify(found)).not.toContain('Pw-77')
})

test("the site's list of sensitive keys replaces Hadoop's default list", async () => {
  const keys = { [LIST]: 'redis', [REDIS]: 'redis://:Pw-77@host', 'my.service.password': 'Pw-77' }
  expect(await check(keys)).toMatchObject([{ key: 'my.service.password' }])
})

test('a value that only the command line sets is not published', async () => {
  expect(await check({}, [[REDIS, 'redis://:Pw-77@host']])).toEqual([])
})

test('every secret that Hadoop does not hide is a warning', async () => {
  const keys = { 'fs.obs.secret.key': 'Pw-77', 'my.token.renewer': 'org.example.Renewer' }
  expect(await check(keys)).toMatchObject([{ severity: 'warning', key: 'fs.obs.secret.key' }])
})

test('the settings that go with a secret are no secrets, but a secret among them is found', async () => {
  const settings = {
    'fs.adl.oauth2.access.token.provider.type': 'ClientCredential',
    'fs.azure.account.oauth2.refresh.token.endpoint.a.dfs.core.windows.net': 'https://a.example/t',
    'fs.s3a.bucket.logs.encryption.key': 'arn:aws:kms:eu-west-1:123456789012:key/12ab-34cd',
    'fs.s3a.delegation.token.region': 'eu-west-1',
    'hadoop.kms.authentication.delegation-token.update-interval.sec': '86400',
    'hadoop.security.service.user.name.key': 'nn/_HOST@EXAMPLE.COM',
    'mapreduce.job.hdfs-servers.token-renewal.exclude': 'sales,logs',
    'my.token.max-age': '12h',
  }
  const secrets = {
    'fs.s3a.bucket.sales.encryption.key': 'c2VjcmV0IG9mIHRoZSBjdXN0b21lcg==',
    'hadoop.security.audit.token': 'https://a.example/Pw-77',
    'my.alert.token': 'https://a.example/Pw-77',
    'my.api.token.nn1': 'Pw-77',
    'my.bmc.password': '123',
    'my.bmc.pin': '1234',
    'my.client.secret': '/k3Jd/9xQpL2',
    'my.token.endpoint': 'https://ops:Pw-77@a.example/t',
    'my.token.renewer': 'fetch --password Pw-77',
    'my.webhook.url': 'https://a.example/Pw-77',
  }
  const found = await check({ [LIST]: 'nothing', ...settings, ...secrets })
  expect(found.map(({ key }) => key).toSorted()).toEqual(Object.keys(secrets))
})
