/* The laboratory's own connections to the NameNodes. They need neither a name server nor a KDC. */
import { once } from 'node:events'
import { copyFileSync, writeFileSync } from 'node:fs'
import http from 'node:http'
import https from 'node:https'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { Configuration, openKerberosLogIn } from '@baton/hadoop'
import type { LogIn } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { LibGssapi } from '@baton/security'
import { mustRun } from '../../support/child.ts'
import { temporaryDirectory } from '../../support/paths.ts'
import { ALL_HOSTS, CLIENT_HOST, fullName, krb5Lines, REALM } from './hosts.ts'
import { PORTS } from './schedule.ts'
import { changeKeys, secret } from './secrets.ts'
import { nameNodesOf } from './site-files.ts'
import type { Site } from './site-files.ts'
import { MORE_PORTS } from './traits.ts'

/**
 * Runs `kinit` on the hosts of operators and applications. It also fetches all tickets that this
 * process will need, and returns the login for its probes.
 */
export async function logIn(site: Site): Promise<LogIn | undefined> {
  const { hosts, setup } = site
  if (setup.kerberos === 'none') return undefined
  const kinit = (host: number): string =>
    `kinit -k -t '${secret(hosts, `host${host}.keytab`)}' nn/${fullName(host)}`
  const nameNodes = nameNodesOf(site).map(({ host }) => host)
  for (const host of [...nameNodes, ...hosts.of('clients')]) {
    await mustRun(hosts.asUser(host, ['sh', '-ec', kinit(host)]))
  }
  // All clusters of this process have the same first keys, and use the latest ticket cache. So that cache
  // has the tickets for every host, and stays until the end of the run.
  const { path: folder } = temporaryDirectory('tickets')
  const [cache, file] = ['tickets', 'krb5.conf'].map(name => join(folder, name))
  const services = ALL_HOSTS.flatMap(host => [`nn/${fullName(host)}`, `HTTP/${fullName(host)}`])
  const fetched = join(hosts.directory, 'tickets')
  const script = `export KRB5CCNAME='${fetched}'; ${kinit(CLIENT_HOST)}; kvno ${services.join(' ')}`
  await mustRun(hosts.asRoot(CLIENT_HOST, ['sh', '-ec', script]))
  copyFileSync(fetched, cache)
  // Everybody else gets tickets for other keys, which the step `rekey` can remove.
  for (const host of new Set([...hosts.of('namenodes'), ...hosts.of('servers')])) {
    await changeKeys(hosts, host)
  }
  writeFileSync(file, `${krb5Lines([]).join('\n')}\n`)
  Object.assign(process.env, { KRB5_CONFIG: file, KRB5CCNAME: cache })

  const conf = Configuration.fromEntries([
    ['hadoop.security.authentication', 'kerberos'],
    ['hadoop.security.service.user.name.key.pattern', '*'],
    ['ipc.client.bind.wildcard.addr', 'true'],
  ])
  const network = { resolve: async (ip: string) => [ip], reverse: async (ip: string) => ip }
  const runtime = { clock: createNodeRuntime().clock, network }
  return openKerberosLogIn({ conf, runtime, credential: 'ticketCache' })
}

/**
 * Fetches a JMX bean, or only `BEAN::ATTRIBUTE`, from the NameNode on a host. Returns an empty object
 * if there is no such bean.
 */
export async function readBean({ hosts, setup }: Site, host: number, name: string) {
  const [web, port] = setup.web === 'https' ? [https, MORE_PORTS.http[0]] : [http, PORTS.http]
  const request = web.get({
    host: hosts.address(host),
    port,
    path: `/jmx?${name.includes('::') ? 'get' : 'qry'}=Hadoop:service=NameNode,name=${name}`,
    headers: setup.kerberos === 'none' ? {} : { authorization: await webTicket(host) },
    rejectUnauthorized: false,
    signal: AbortSignal.timeout(30_000),
  })
  const [response] = await once(request, 'response')
  const { beans } = (await json(response)) as { beans: readonly Record<string, unknown>[] }
  return beans[0] ?? {}
}

async function webTicket(host: number): Promise<string> {
  const gssapi = await LibGssapi.load()
  const context = gssapi.initiate(`HTTP/${fullName(host)}@${REALM}`, 'ticketCache')
  const token = await context.step().finally(() => context.release())
  return `Negotiate ${Buffer.from(token).toString('base64')}`
}
