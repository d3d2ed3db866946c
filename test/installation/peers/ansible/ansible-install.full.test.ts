/** What the playbooks say about an installed Baton. A script stands in for the program. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'
import { Ansible } from './ansible.ts'

const { path: folder, remove } = temporaryDirectory('ansible')
afterAll(remove)

const HOSTS = {
  newer: { baton_package: '/srv/1.2.3/baton-ha_0.10.0_amd64.deb' },
  equal: { baton_package: 'baton-ha-0.9.0-1.x86_64.rpm' },
  older: { baton_package: 'baton-ha-0.8.0-linux-amd64.tar.gz' },
  renamed: { baton_package: 'baton.deb' },
  none: {},
  empty: { baton_package: null },
}

test('the playbooks warn only if a host keeps an older Baton than baton_package', async () => {
  writeFileSync(join(folder, 'baton'), '#!/bin/sh\necho "0.9.0 (commit 0)"\n', { mode: 0o755 })
  const role = { name: join(ROOT, 'deploy/ansible/roles/baton'), tasks_from: 'install' }
  const environment = { PATH: `${folder}:${process.env['PATH']}` }
  const play = { hosts: 'cases', gather_facts: false, environment, tasks: [{ import_role: role }] }
  const vars = { ansible_connection: 'local', ansible_python_interpreter: 'python3' }
  const [inventory, playbook] = [join(folder, 'cases.json'), join(folder, 'install.json')]
  writeFileSync(inventory, JSON.stringify({ cases: { hosts: HOSTS, vars } }))
  writeFileSync(playbook, JSON.stringify([play]))
  const ansible = await Ansible.create(folder, {}, {})
  const output = await ansible.mustPlay(playbook, '-i', inventory)
  expect(output.match(/This host keeps Baton.*?[.] /g)).toEqual([
    'This host keeps Baton 0.9.0, although baton_package has 0.10.0. ',
  ])
})
