/** The part of `host-names.full.test.ts` that runs in the namespaces. It prints one row for each name. */
import { setTimeout } from 'node:timers/promises'
import { canonicalHostName, Configuration, ownPrincipal, principalAt } from '@baton/hadoop'
import { readSearchDomains } from '@baton/hadoop'
import { resolveJournalNodes } from '@baton/journal'
import { NetworkError, preferredIp } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { GssError } from '@baton/security'
import { execa } from 'execa'
import { webPrincipal, webTickets } from '../../../../packages/hadoop/src/security/web-ticket.ts'
import { findUnresolved } from '../../../../packages/zkfc/src/survey/journal-names.ts'
import { startNameServer } from '../../../support/name-server.ts'

const { zone, names, outageNames, java } = JSON.parse(process.argv[2])
const runtime = createNodeRuntime()
const { network } = runtime
const gssapi = { readSetting: (_, key) => (key === 'default_realm' ? 'R' : undefined) }

async function describe(conf, host) {
  const ips = await network.resolve(host).catch(error => {
    if (!(error instanceof NetworkError)) throw error
    return []
  })
  return {
    ip: preferredIp(ips),
    rpc: principalAt('jn/_HOST@R', await canonicalHostName(host, network)),
    web: [await webPrincipal(host, { conf, gssapi, network })].flat(),
    own: await ownPrincipal(conf, { keys: { principal: 'own' }, host }, network),
  }
}

/** True if Baton gets a ticket for a NameNode's web port at `host`, from a KDC that knows only `principal`. */
async function getsWebTicket(host, principal) {
  const conf = Configuration.fromEntries([
    ['dfs.namenode.rpc-address', 'other.example.test:8020'],
    ['dfs.namenode.http-address', `${host}:9870`],
  ])
  const initiate = services => ({
    async step() {
      if (![services].flat().includes(principal)) throw new GssError('no such principal', false)
      return new Uint8Array(1)
    },
    release() {},
  })
  const options = { conf, gssapi: { ...gssapi, initiate }, network, credential: 'ticketCache' }
  return 'authorization' in (await webTickets(options)(host))
}

async function askBaton(usesIp, name) {
  const isResolved = name.startsWith('+')
  const conf = Configuration.fromEntries([
    ['hadoop.security.token.service.use_ip', String(usesIp)],
    ['dfs.namenode.edits.qjournals.resolution-enabled', String(isResolved)],
    ['own', 'own/_HOST@R'],
  ])
  const configured = [{ host: name.replace('+', ''), port: 8485 }]
  const { all } = await resolveJournalNodes(network, { all: configured, isResolved })
  const journal = { configured, journalNodes: all }
  const searchDomains = await readSearchDomains(conf, runtime.disk)
  const lost = await findUnresolved({ runtime, local: { conf }, journal, searchDomains }, 60_000)
  const baton = await Promise.all(all.map(({ host }) => describe(conf, host)))
  return { isUnresolved: lost.length > 0, baton }
}

async function compare(asked, suffix = '') {
  const lines = (await execa(java[0], [...java.slice(1), ...asked])).stdout.split('\n')
  const found = []
  for (const usesIp of [true, false]) {
    for (const name of asked) {
      const line = lines[found.length]
      const answers = (line === 'unresolved' ? [] : line.split(', ')).map(one => one.split(' '))
      const ofJava = answers.map(([ip, rpc, web, own]) => ({ ip, rpc, web, own }))
      const isWebHost = usesIp && ofJava.length === 1
      found.push({
        label: `use_ip=${usesIp} ${name}${suffix}`,
        java: ofJava,
        lacksWebTicket: isWebHost && !(await getsWebTicket(name, ofJava[0].web)),
        ...(await askBaton(usesIp, name)),
      })
    }
  }
  return found
}

const nameServer = await startNameServer('127.0.0.53', zone)
const rows = await compare([...names, ...outageNames.filter(name => !names.includes(name))])
nameServer.close()
// Baton uses an answer for this long without a new lookup.
await setTimeout(2_000)
rows.push(...(await compare(outageNames, ' without DNS')))
console.log(JSON.stringify(rows))
