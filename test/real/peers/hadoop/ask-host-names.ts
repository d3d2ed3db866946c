/** The part of `host-names.full.test.ts` that runs in the namespaces. It prints one row for each name. */
import { canonicalHostName, Configuration, ownPrincipal, principalAt } from '@baton/hadoop'
import { readSearchDomains } from '@baton/hadoop'
import { resolveJournalNodes } from '@baton/journal'
import { NetworkError, preferredIp } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { execa } from 'execa'
import { webPrincipal } from '../../../../packages/hadoop/src/security/web-ticket.ts'
import { findUnresolved } from '../../../../packages/zkfc/src/survey/journal-names.ts'
import { startNameServer } from '../../../support/name-server.ts'

const { zone, names, java } = JSON.parse(process.argv[2])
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

await startNameServer('127.0.0.53', zone)
const lines = (await execa(java[0], [...java.slice(1), ...names])).stdout.split('\n')
const rows = []
for (const usesIp of [true, false]) {
  for (const name of names) {
    const line = lines[rows.length]
    const answers = (line === 'unresolved' ? [] : line.split(', ')).map(one => one.split(' '))
    rows.push({
      label: `use_ip=${usesIp} ${name}`,
      java: answers.map(([ip, rpc, web, own]) => ({ ip, rpc, web, own })),
      ...(await askBaton(usesIp, name)),
    })
  }
}
console.log(JSON.stringify(rows))
