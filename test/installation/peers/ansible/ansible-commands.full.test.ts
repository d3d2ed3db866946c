/** How the playbooks run the inventory's commands. A script stands in for systemctl. */
import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'
import { Ansible } from './ansible.ts'

const { path: folder, remove } = temporaryDirectory('ansible')
afterAll(remove)

const SYSTEMCTL = `#!/bin/sh
[ "$1" != start ] || touch "$MARK.baton"
printf 'LoadState=loaded\\nActiveState=inactive\\n'
`
/** Linux gives no process this id. */
const UNUSED_PID = 2 ** 22 + 1
const HOSTS = {
  stopped: { baton_to: 'baton', baton_daemons: [{ software: 'java', pid: UNUSED_PID }] },
  running: { baton_to: 'baton', baton_daemons: [{ software: 'java', pid: process.pid }] },
  container: {
    baton_to: 'baton',
    baton_daemons: [{ software: 'java', pid: process.pid }],
    baton_java_commands: { zookeeper: { stop: 'docker stop zk', start: 'docker start zk' } },
  },
  back: { baton_to: 'java' },
}
const VARIABLES = {
  ansible_connection: 'local',
  ansible_python_interpreter: 'python3',
  baton_part: 'zookeeper',
  baton_wait_seconds: 1,
  baton_watchdogs: { rc: 0 },
  baton_java_commands: {
    zookeeper: { stop: 'monit stop zk', start: 'monit monitor zk && touch "$MARK.java"' },
  },
}

let output: string
const started = (suffix: string) => readdirSync(folder).filter(name => name.endsWith(suffix))

beforeAll(async () => {
  writeFileSync(join(folder, 'systemctl'), SYSTEMCTL, { mode: 0o755 })
  for (const name of ['monit', 'docker']) {
    writeFileSync(join(folder, name), '#!/bin/sh\n', { mode: 0o755 })
  }
  const role = { name: join(ROOT, 'deploy/ansible/roles/baton'), tasks_from: 'inventory/switch' }
  const environment = {
    PATH: `${folder}:${process.env['PATH']}`,
    MARK: `${folder}/{{ inventory_hostname }}`,
  }
  const play = { hosts: 'cases', gather_facts: false, environment, tasks: [{ import_role: role }] }
  const [inventory, playbook] = [join(folder, 'cases.json'), join(folder, 'switch.json')]
  writeFileSync(inventory, JSON.stringify({ cases: { hosts: HOSTS, vars: VARIABLES } }))
  writeFileSync(playbook, JSON.stringify([play]))
  const ansible = await Ansible.create(folder, {}, {})
  // The earlier tasks would write to /etc.
  const first = '--start-at-task=Stop the Java part with its stop command'
  output = (await ansible.play(playbook, '-i', inventory, first)).text
})

test('Baton starts only if the watchdog has really stopped the Java part', () => {
  expect(started('.baton'), output).toEqual(['container.baton', 'stopped.baton'])
  expect(output).toContain('The Java part still runs after its stop command.')
})

test('a start command runs in a shell', () => {
  expect(started('.java'), output).toEqual(['back.java'])
})
