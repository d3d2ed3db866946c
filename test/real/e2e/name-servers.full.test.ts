import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, expect, test } from 'vitest'
import { BATON, ROOT, temporaryDirectory } from '../../support/paths.ts'
import { siteXml } from '../../support/site.ts'

/* Each program runs in namespaces of its own, with glibc's resolver and two name servers. It needs root. */

const folder = temporaryDirectory('name-servers')
afterAll(folder.remove)

const SET_UP = `ip link set lo up; ip address add 127.0.0.53/8 dev lo
printf 'nameserver 127.0.0.%s\\n' 53 54 >resolv.conf; echo 'hosts: files dns' >nsswitch.conf
for file in resolv.conf nsswitch.conf; do mount --bind $file /etc/$file; done; cd "$0"; exec "$@"`
const PRELUDE = `
import { createNodeRuntime } from '${ROOT}packages/runtime/src/node/index.ts'
import { startNameServer } from '${ROOT}test/support/name-server.ts'
const names = Array.from({ length: 12 }, (_, at) => 'h' + at + '.test')
const zone = Object.fromEntries(names.map((name, at) => [name, '127.0.1.' + at]))
const [first, second] = await Promise.all(['127.0.0.53', '127.0.0.54'].map(ip => startNameServer(ip, zone)))
const timed = async work => {
  const startedMs = performance.now()
  return { result: await work(), tookMs: performance.now() - startedMs }
}
`

/** Runs a program that prints JSON. */
async function inNamespaces(program) {
  const node = [process.execPath, '--import', 'tsx', '--input-type=module', '-e', PRELUDE + program]
  const args = ['--mount', '--net', 'sh', '-ec', SET_UP, ROOT, ...node]
  return JSON.parse((await execa('unshare', args, { cwd: folder.path })).stdout)
}

const probe = await execa('unshare', ['--mount', '--net', 'true'], { reject: false })
const asRoot = test.runIf(probe.exitCode === 0)

asRoot(
  'twelve new names resolve sooner than one usual lookup while the first name server is dead, and the disk is not held up',
  async () => {
    const { lookups, write } = await inNamespaces(`
    first.delayMs = Infinity
    const { network } = createNodeRuntime()
    const { writeFile } = await import('node:fs/promises')
    const both = name => network.resolve(name).then(([ip]) => network.reverse(ip))
    const lookups = timed(() => Promise.all(names.map(both)))
    const write = await timed(() => writeFile('${folder.path}/file', 'text'))
    console.log(JSON.stringify({ lookups: await lookups, write }))`)
    expect(lookups.result).toEqual(Array.from({ length: 12 }, (_, at) => `h${at}.test`))
    expect(lookups.tookMs).toBeLessThan(5_000)
    expect(write.tookMs).toBeLessThan(1_000)
  },
)

asRoot(
  'a name server that needs 3 s is waited for, and a name that it has removed fails only strict requests',
  async () => {
    const found = await inNamespaces(`
    const { network } = createNodeRuntime()
    await network.resolve('h1.test')
    delete zone['h1.test']
    let after
    const { setTimeout } = await import('node:timers/promises')
    while (after === undefined) await network.resolve('h1.test', { isStrict: true }).then(() => setTimeout(100), error => (after = error.code))
    const kept = await network.resolve('h1.test')
    first.delayMs = second.delayMs = 3000
    console.log(JSON.stringify([kept, after, await network.resolve('h2.test')]))`)
    expect(found).toEqual([['127.0.1.1'], 'ENOTFOUND', ['127.0.1.2']])
  },
)

asRoot.each([
  { servers: 'the first name server is', dead: 'first', why: /the lookup of h\d\.test .*takes/ },
  {
    servers: 'both name servers are',
    dead: 'first, second',
    why: /no name server answers the lookup/,
  },
])(
  'baton status ends within 15 s and names the lookups if $servers dead',
  async ({ dead, why }) => {
    const keys = {
      'ha.zookeeper.quorum': 'h1.test,h2.test,h3.test',
      'dfs.nameservices': 'c',
      'dfs.ha.namenodes.c': 'n1,n2',
      'dfs.ha.automatic-failover.enabled': 'true',
      'dfs.namenode.rpc-address.c.n1': 'h4.test:8020',
      'dfs.namenode.rpc-address.c.n2': 'h5.test:8020',
      'dfs.namenode.shared.edits.dir': 'qjournal://h6.test;h7.test;h8.test/c',
    }
    writeFileSync(join(folder.path, 'hdfs-site.xml'), siteXml(keys))
    const [node, ...args] = [...BATON, 'status', '--conf', folder.path]
    const { result, tookMs } = await inNamespaces(`
    for (const server of [${dead}]) server.delayMs = Infinity
    const { execa } = await import('execa')
    const run = () => execa(${JSON.stringify(node)}, ${JSON.stringify(args)}, { reject: false, all: true })
    console.log(JSON.stringify(await timed(async () => (await run()).all)))`)
    expect(result.replaceAll(/\s+/g, ' ')).toMatch(why)
    expect(result).toContain('/etc/resolv.conf')
    expect(tookMs).toBeLessThan(15_000)
  },
)
