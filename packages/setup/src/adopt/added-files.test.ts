import { expect, test } from 'vitest'
import { FakeCluster } from '../../test/fake-cluster.ts'

test.each([
  ['knows requiretty', 'nothing', ['!requiretty', 'NOPASSWD']],
  ['rejects requiretty', 'requiretty', ['NOPASSWD']],
  ['rejects every rule', 'NOPASSWD', undefined],
])('a sudo that %s gets only a rule that it accepts', async (_, rejected, words) => {
  const cluster = new FakeCluster()
  const { host } = cluster
  const run = host.run.bind(host)
  host.run = async (command, options) =>
    command[2]?.includes('visudo') && command[3].includes(rejected)
      ? { code: 1, stdout: '', stderr: '' }
      : run(command, options)
  await cluster.adopt({ parts: ['journalnode'] })
  const rule = host.files.get('/etc/sudoers.d/baton-adopt-journalnode')
  expect(rule?.match(/!requiretty|NOPASSWD/g)).toEqual(words)
})

test('the shell profile stays until the last part that needs it is undone', async () => {
  const cluster = new FakeCluster()
  const hasProfile = () => cluster.host.files.has('/etc/hadoop/shellprofile.d/baton-units.sh')
  await cluster.adopt()
  await cluster.adopt({ parts: ['namenode', 'zkfc'], isUndo: true })
  expect(hasProfile()).toBe(true)
  await cluster.adopt({ parts: ['journalnode'], isUndo: true })
  expect(hasProfile()).toBe(false)
})
