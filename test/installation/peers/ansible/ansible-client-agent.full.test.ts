import { tmpdir } from 'node:os'
import { afterAll, expect, test } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import { NamespaceFabric } from '../../../support/namespace-fabric.ts'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'
import { Ansible } from './ansible.ts'
import { makePackage } from './java-hosts.ts'
import { TestHost } from './test-host.ts'

const teardown = new Teardown()
afterAll(() => teardown.run())

test('the playbook client-agent.yml installs Baton and starts the agent, and a second run changes nothing', async () => {
  const { path: folder, remove } = temporaryDirectory('ansible')
  teardown.add(remove)
  const fabric = await NamespaceFabric.create(1)
  teardown.add(() => fabric.close())
  const names = ['192.0.2.1 nn1.example.com', '192.0.2.2 nn2.example.com']
  const place = { name: 'host1', number: 1, fabric, folder, shared: tmpdir(), names }
  const { host, namespace } = await TestHost.create(place)
  teardown.add(() => namespace.close())
  for (const path of [ROOT, folder]) await host.open(path)
  const vars = { baton_package: await makePackage(folder), baton_hadoop_conf_dir: `${ROOT}deploy` }
  const ansible = await Ansible.create(folder, { applications: [host] }, vars)

  const first = await ansible.play('client-agent.yml')

  expect(first.exitCode, first.text).toBe(0)
  const log = () => host.mustRun('cat /var/log/baton-client-agent.service.log')
  await expect.poll(log, { interval: 500 }).toContain('watching the connections')
  expect((await ansible.play('client-agent.yml')).text).toMatch(/changed=0 .* failed=0/)
})
