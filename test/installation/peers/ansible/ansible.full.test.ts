import { afterAll, beforeAll, expect, test } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import { fourLetterWord } from '../../../support/four-letter-word.ts'
import { Ansible } from './ansible.ts'
import { ExchangeWriter } from './exchange-writer.ts'
import { NUMBERS, startJavaHosts } from './java-hosts.ts'
import type { JavaHosts } from './java-hosts.ts'

/*
 * The playbooks replace the three servers of an ensemble, each on its own host, while a client
 * writes. The test hosts need root.
 */
const teardown = new Teardown()
afterAll(() => teardown.run())

let at: JavaHosts
let ansible: Ansible

beforeAll(async () => {
  at = await startJavaHosts(teardown)
  const vars = { baton_package: at.packageFile }
  ansible = await Ansible.create(at.folder, { zookeeper: at.hosts }, vars)
})

/** Returns whether Java's server or Baton's is running on each host. */
async function running(): Promise<Readonly<Record<string, string>>> {
  const entries = at.hosts.map(async host => {
    const shown = await host.mustRun('systemctl show zookeeper baton-server')
    const [java, baton] = shown.split('\n\n').map(text => text.includes('ActiveState=active'))
    return [host.name, [java && 'java', baton && 'baton'].filter(Boolean).join()]
  })
  return Object.fromEntries(await Promise.all(entries))
}

const onAll = (kind: string) => Object.fromEntries(at.hosts.map(({ name }) => [name, kind]))

async function play(playbook: string): Promise<string> {
  const { exitCode, text } = await ansible.play(playbook)
  expect(exitCode, text).toBe(0)
  return text
}

test('the Ansible playbooks replace ZooKeeper servers with Baton one at a time, and then undo that, while a client keeps writing', async () => {
  const addresses = NUMBERS.map(number => at.fabric.clientAddress(number))
  const writer = new ExchangeWriter(addresses)
  const modes = await Promise.all(addresses.map(address => fourLetterWord(address, 'srvr')))
  const [first, second] = at.hosts.filter((_, index) => modes[index]?.includes('follower'))
  const leader = at.hosts.find((_, index) => modes[index]?.includes('leader'))
  if (first === undefined || second === undefined || leader === undefined) throw new Error('modes?')

  // The second server fails to start, so the playbook must stop before it touches the leader.
  const broken = '/etc/systemd/system/baton-server.service.d/zz.conf'
  await second.write(broken, 'ExecStart=\nExecStart=/bin/false\n')
  // Only the broken host gets a short time limit: the first one must not race against it.
  const waitSeconds = `{{ 2 if inventory_hostname == '${second.name}' else 300 }}`
  const limit = JSON.stringify({ baton_wait_seconds: waitSeconds })
  const stopped = await ansible.play('from-java.yml', '-e', limit)
  expect(stopped.exitCode, stopped.text).not.toBe(0)
  expect(stopped.text).toContain('journalctl -u baton-server -n 50')
  const halfWay = { [first.name]: 'baton', [second.name]: '', [leader.name]: 'java' }
  expect(await running(), stopped.text).toEqual(halfWay)

  await second.mustRun(`rm ${broken}`)
  const resumed = await play('from-java.yml')
  expect(await running()).toEqual(onAll('baton'))
  expect(resumed).toMatch(new RegExp(`${first.name} .* changed=0 `))

  await play('to-java.yml')
  expect(await running()).toEqual(onAll('java'))
  expect(writer.runningMin).toBe(2)
  expect(writer.acknowledgedCount).toBeGreaterThan(100)
  expect(await writer.missing()).toEqual([[], [], []])
})
