/**
 * Gives the same names of a JournalNode to Java and to Baton, with glibc's resolver in namespaces of
 * their own. It needs root. `host-names.txt` pins Java's answers.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { classesOf, javaCommand, QUICK_JAVA } from '../../../support/java.ts'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'

/** `dns` is only in the DNS, `file` only in /etc/hosts, and `dot` is there also with a final dot. */
const NAMES = ['dns', 'file', 'dot'].flatMap((host, at) => [
  host,
  `${host}.east`,
  `${host}.east.example.test`,
  `${host}.east.example.test.`,
  `${host}-alias.example.test`,
  `${host}.East.EXAMPLE.test`,
  `192.0.2.${10 * at + 1}`,
  `${host}-all.example.test`,
  `+${host}-all.example.test`,
])
/** These are asked again after the name server has failed. `both` is in the DNS and in /etc/hosts. */
const OUTAGE_NAMES = ['both', ...['both', 'dns', 'dot'].map(host => `${host}.east.example.test`)]
const ZONE = {
  'both.east.example.test': '192.0.2.31',
  'dns.east.example.test': '192.0.2.1',
  'dns-b.east.example.test': '192.0.2.2',
  'dns-alias.example.test': '192.0.2.1',
  'dns-all.example.test': ['192.0.2.1', '192.0.2.2'],
}
const FILES = {
  hosts: `127.0.0.1 localhost
192.0.2.11 file.east.example.test file file.east file-alias.example.test file-all.example.test
192.0.2.31 both.east.example.test both
192.0.2.12 file-b.east.example.test file-all.example.test
192.0.2.21 dot.east.example.test dot dot.east dot-alias.example.test dot-all.example.test
192.0.2.21 dot.east.example.test dot.east.example.test. dot-alias.example.test. dot-all.example.test.
192.0.2.21 dot.east.example.test dot-all.example.test
192.0.2.22 dot-b.east.example.test dot-all.example.test dot-b.east.example.test.`,
  'resolv.conf': `nameserver 127.0.0.53
domain replaced.test
search east.example.test example.test`,
  'host.conf': 'multi on',
  'nsswitch.conf': 'hosts: files dns',
}
const SET_UP = `ip link set lo up
for file in ${Object.keys(FILES).join(' ')}; do mount --bind $file /etc/$file; done; cd "$0"; exec "$@"`

const folder = temporaryDirectory('host-names')
afterAll(folder.remove)
const probe = await execa('unshare', ['--mount', '--net', 'true'], { reject: false })

describe.runIf(probe.exitCode === 0)('the names of a JournalNode', () => {
  let rows

  beforeAll(async () => {
    const files = { ...FILES, 'krb5.conf': '[libdefaults]\ndefault_realm = R' }
    for (const [name, text] of Object.entries(files)) {
      writeFileSync(join(folder.path, name), `${text}\n`)
    }
    const flags = [...QUICK_JAVA, `-Djava.security.krb5.conf=${folder.path}/krb5.conf`]
    const java = javaCommand('hadoop', 'HostNames', { flags, classPath: [classesOf('HostNames')] })
    const program = join(import.meta.dirname, 'ask-host-names.ts')
    const node = [process.execPath, '--conditions=source', '--import', 'tsx', program]
    const args = ['--mount', '--net', 'sh', '-ec', SET_UP, ROOT, ...node]
    const question = JSON.stringify({ zone: ZONE, names: NAMES, outageNames: OUTAGE_NAMES, java })
    rows = JSON.parse((await execa('unshare', [...args, question], { cwd: folder.path })).stdout)
  })

  test('mean to Java what they meant before', async () => {
    const lines = rows.map(({ label, java }) => {
      const answers = java.map(one => Object.values(one).join(' '))
      return `${label.padEnd(40)} ${answers.join(', ') || 'unresolved'}\n`
    })
    await expect(lines.join('')).toMatchFileSnapshot('host-names.txt')
  })

  test('keep a standby from taking over exactly if Java cannot resolve them', () => {
    const labelsOf = holds => rows.filter(holds).map(({ label }) => label)
    expect(labelsOf(row => row.isUnresolved)).toEqual(labelsOf(row => row.java.length === 0))
  })

  test("give Baton the ticket that Java gets, if they are a NameNode's web address", () => {
    expect(rows.filter(row => row.lacksWebTicket).map(({ label }) => label)).toEqual([])
  })

  test('give Baton the addresses and the principals that they give Java', () => {
    for (const { label, java, baton } of rows.filter(row => row.java.length > 0)) {
      // For a short name with use_ip=false, Java logs in with a final dot, which no peer expects.
      const expected = java.map(({ ip, rpc, web, own }) => ({
        ip,
        rpc,
        web: expect.arrayContaining([web]),
        own: /^use_ip=false (?:\w+|\w+\.east|[\d.]+)$/.test(label) ? expect.any(String) : own,
      }))
      expect.soft(baton, label).toEqual(expected)
    }
  })
})
