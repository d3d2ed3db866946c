import { NamespaceProtocol } from '@baton/reference-namenode'
import { afterEach, beforeAll, expect, test } from 'vitest'
import { NAMESERVICE } from '../../../../test/simulated/worlds/controllers/cluster-conf.ts'
import { SECOND_SITE, ThreeHosts } from '../../../../test/simulated/worlds/spare/three-hosts.ts'
import { runOn } from '../../test/simulated-site.ts'
// Otherwise the simulation would keep running while the command loads its handler.
import './run-test.ts'

let cluster: ThreeHosts
beforeAll(async () => {
  cluster = await ThreeHosts.start(1)
})
afterEach(() => cluster.call('h1', NamespaceProtocol.rollEdits))

const restartJournalNode = () => cluster.start('h3', 'journalnode')

test('a refusal for the sake of another nameservice advises a command for that one', async () => {
  const entries = [...SECOND_SITE, ['dfs.nameservices', `${NAMESERVICE},second`]]
  const site = entries.map(entry => `-D ${entry.join('=')}`).join(' ')
  const ran = await runOn(cluster, 'h1', `${site} fence test h2 -ns ${NAMESERVICE} --really`, {
    io: { readLine: async () => 'n' },
  })
  expect(ran).toMatchObject({
    rc: 1,
    stdout: expect.stringMatching(/second may need the host of h2.*baton status -ns second/s),
  })
})

test.each([
  { words: 'h2 --really', answer: 'n', rc: 1, said: 'you did not agree' },
  { words: 'h2 --really', answer: 'y', rc: 1, said: 'no majority', meanwhile: restartJournalNode },
  { words: 'h1 --really --method 1', answer: 'y', rc: 1, said: 'h1 is the active NameNode' },
  { words: 'h2', answer: 'y', rc: 3, said: 'Nothing was fenced' },
  { words: 'h2 --really', answer: 'y', rc: 0, said: 'has fenced h2' },
])('fence test $words exits with $rc: $said', async ({ words, answer, rc, said, meanwhile }) => {
  cluster.sim.host('h1').onExec(command => {
    if (command.at(-1) === 'power-off') cluster.processOf('h2', 'namenode')?.kill()
    return { exitCode: 0, stdout: '', stderr: '', timedOut: false }
  })
  const readLine = async () => {
    meanwhile?.()
    return answer
  }
  const ran = await runOn(cluster, 'h1', `fence test ${words}`, { io: { readLine } })
  expect(ran).toMatchObject({ rc, stdout: expect.stringContaining(said) })
  expect(cluster.processOf('h2', 'namenode') === undefined).toBe(rc === 0)
})
