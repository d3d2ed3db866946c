import { afterAll, expect, test } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'
import { canBoot } from '../../systemd/host.ts'
import { buildDeb } from '../../systemd/packages.ts'
import { Ansible, bootHosts } from './ansible.ts'

const teardown = new Teardown()
afterAll(() => teardown.run())
const { path: folder, remove } = temporaryDirectory('ansible')
teardown.add(remove)

test.runIf(canBoot)(
  'the playbook client-agent.yml installs Baton and starts the agent, and a second run changes nothing',
  async () => {
    const { hosts } = await bootHosts(folder, teardown, [1])
    const [host] = hosts
    await host.write('/etc/hosts', '192.0.2.1 nn1.example.com\n192.0.2.2 nn2.example.com\n')
    await host.copy(`${ROOT}deploy/conf`, '/opt/conf')
    const vars = { baton_package: await buildDeb(folder), baton_hadoop_conf_dir: '/opt/conf' }
    const ansible = await Ansible.create(folder, { applications: hosts }, vars)

    await ansible.mustPlay('client-agent.yml')

    const log = () => host.mustRun('journalctl -u baton-client-agent')
    await expect.poll(log, { interval: 500 }).toContain('watching the connections')
    expect(await ansible.mustPlay('client-agent.yml')).toMatch(/changed=0 .* failed=0/)
  },
)
