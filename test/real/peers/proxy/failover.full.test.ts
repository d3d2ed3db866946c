/* Runs the sample for HAProxy in front of a complete HDFS, and prints how long its clients wait. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { succeeded } from '../../lab/cluster.ts'
import { DATA_NODE_HOST, fullName } from '../../lab/hosts.ts'
import type { Hosts } from '../../lab/hosts.ts'
import { Lab } from '../../lab/lab.ts'
import { secret } from '../../lab/secrets.ts'
import type { Special } from '../../lab/site-files.ts'
import { askingControllers, blockOf, fillIn, HAPROXY, SAMPLE, withTls } from './sample.ts'
import { measureOutage, WebClient } from './web-client.ts'
import type { Outage } from './web-client.ts'

const PROXY_HOST = 4
const SITE: Special = {
  hdfs: { 'baton.zkfc.http-address': '9872' },
  // WebHDFS needs this flag on Java 17.
  javaFlags: ['--add-opens=java.base/java.lang=ALL-UNNAMED'],
}

const teardown = new Teardown()
let lab: Lab
let client: WebClient
/** The client of a second proxy, which asks the controllers. */
let fallback: WebClient

async function startProxy(config: string, origin: string, flags: readonly string[] = []) {
  const { hosts, directory, logs } = lab.cluster
  const { port } = new URL(origin)
  const name = `haproxy-${port}`
  const file = join(directory, `${name}.cfg`)
  const text = fillIn(config.replace(/bind :\d+/, `bind :${port}`), {
    'user haproxy': 'user nobody',
    'group haproxy': 'group nogroup',
    'nn1.example.com': fullName(1),
    'nn2.example.com': fullName(2),
    '/etc/haproxy': directory,
  })
  writeFileSync(file, `${text}server nn3 does-not-resolve.lab.test:9870\n`)
  const command = hosts.asRoot(PROXY_HOST, [...HAPROXY, file])
  const proxy = teardown.start({ name, command, logFile: join(logs, `${name}.log`) })
  const user = new WebClient(hosts, origin, flags)
  const forwards = async () => (await user.request('/isActive')).exitCode === 0
  await until(`${name} forwards requests`, forwards, { everyMs: 250, watch: [proxy] })
  succeeded(await user.writeAndRead())
  return user
}

/** Keeps the clients busy during an event. Returns the errors of the unchanged sample's client. */
async function across(title: string, event: () => Promise<void>): Promise<readonly string[]> {
  await lab.step('until-ready')
  let isOver = false
  const hasEnded = (): boolean => isOver
  const [directories, files, ofFallback] = await Promise.all([
    measureOutage(() => client.makeDirectory(), hasEnded),
    measureOutage(() => client.writeAndRead(), hasEnded),
    measureOutage(() => fallback.makeDirectory(), hasEnded),
    event().finally(() => (isOver = true)),
  ])
  const show = ({ waitMs, errors }: Outage): string =>
    `${(waitMs / 1000).toFixed(1)} s (${errors.length} errors)`
  console.log(
    `The longest waits across ${title}: MKDIRS ${show(directories)}, ` +
      `CREATE and OPEN ${show(files)}, MKDIRS with /health/active ${show(ofFallback)}`,
  )
  return [...directories.errors, ...files.errors]
}

/** Expects the web page of the NameNode on a host, and the latest files with their contents. */
async function expectServiceFrom(host: number): Promise<void> {
  const get = async (path: string) => succeeded(await client.request(path)).stdout
  expect(await get('/')).toContain('dfshealth.html')
  expect(await get('/dfshealth.html')).toContain('Namenode information')
  const { beans } = JSON.parse(await get('/jmx?qry=Hadoop:service=NameNode,name=FSNamesystem'))
  expect(beans).toMatchObject([{ 'tag.Hostname': fullName(host) }])
  // Hadoop caches the role in that bean for ten seconds, but not in this one.
  const status = JSON.parse(await get('/jmx?qry=Hadoop:service=NameNode,name=NameNodeStatus'))
  expect(status.beans).toMatchObject([{ State: 'active' }])
  for (const name of client.written.splice(0)) expect((await client.read(name)).text).toBe(name)
}

const switchOver = async (to: string) => void succeeded(await lab.baton(`switchover ${to}`))

describe('without security', () => {
  afterAll(() => teardown.run())
  beforeAll(async () => {
    lab = await Lab.start(teardown, 'network=router', () => SITE)
    lab.cluster.addAgent(DATA_NODE_HOST).start()
    const origin = `http://${fullName(PROXY_HOST)}`
    client = await startProxy(SAMPLE, `${origin}:9870`)
    fallback = await startProxy(askingControllers(SAMPLE), `${origin}:9880`)
  })

  test.each([2, 1])('clients follow a switchover to nn%i', async host => {
    await across('a switchover', () => switchOver(`nn${host}`))
    await expectServiceFrom(host)
  })

  test('no request fails while the active controller restarts', async () => {
    const errors = await across('a restart of the active controller', async () => {
      await lab.child('zkfc1').stop()
      lab.start('zkfc1')
      await lab.step('until-ready')
    })
    expect(errors).toEqual([])
    await expectServiceFrom(1)
  })

  test('clients follow a failover from a lost host', async () => {
    await across('a lost host', () => lab.step('power-off host1'))
    await expectServiceFrom(2)
  })
})

/** Sets the manual's keys, and adds the proxy's principal to each NameNode's keytab. */
function acceptingProxyTickets(hosts: Hosts): Special {
  const lines = blockOf('SPNEGO').trim().split('\n')
  const keytab = (host: number): string => secret(hosts, `host${host}.keytab`)
  const merge = (host: number): string =>
    `printf 'rkt %s\\nwkt %s\\n' '${keytab(PROXY_HOST)}' '${keytab(host)}' | ktutil; exec "$@"`
  const launchers = { nn1: ['sh', '-ec', merge(1), 'sh'], nn2: ['sh', '-ec', merge(2), 'sh'] }
  return {
    ...SITE,
    core: Object.fromEntries(lines.map(line => line.split('='))),
    launcher: part => launchers[part] ?? [],
  }
}

describe('with TLS and SPNEGO', () => {
  afterAll(() => teardown.run())
  beforeAll(async () => {
    lab = await Lab.start(teardown, 'kerberos=apart web=https user=hdfs', acceptingProxyTickets)
    const { hosts, directory } = lab.cluster
    const read = (name: string): string => readFileSync(secret(hosts, name), 'utf8')
    writeFileSync(join(directory, 'hdfs.pem'), read('web.pem') + read('web.key'))
    writeFileSync(join(directory, 'ca.pem'), read('web.pem'))
    const origin = `https://${fullName(PROXY_HOST)}`
    const flags = ['--cacert', secret(hosts, 'web.pem'), '--negotiate', '-u', ':']
    client = await startProxy(withTls(SAMPLE), `${origin}:9871`, flags)
    fallback = await startProxy(askingControllers(withTls(SAMPLE)), `${origin}:9881`, flags)
  })

  test('clients with a ticket follow a switchover', async () => {
    await across('a switchover with TLS and SPNEGO', () => switchOver('nn2'))
    await expectServiceFrom(2)
  })

  test('a client without a ticket is refused', async () => {
    const { stderr } = await client.request('/webhdfs/v1/?op=LISTSTATUS', '--no-negotiate')
    expect(stderr).toContain('error: 401')
  })
})
