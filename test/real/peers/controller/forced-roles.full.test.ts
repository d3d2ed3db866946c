import { expect, onTestFinished, test } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import { HadoopCluster } from '../../../support/hadoop-cluster.ts'

// This pins a risk that deploy/manual/failover.md calls the same as with Hadoop.
test("Hadoop's controller trusts its own breadcrumb, and activates a second NameNode after a change by hand", async () => {
  const teardown = new Teardown()
  onTestFinished(() => teardown.run())
  const journalNodes = ['baton', 'baton', 'baton']
  const cluster = await HadoopCluster.start({ teardown, journalNodes, coordination: 'baton' })
  await cluster.startControllers({ nn1: 'java', nn2: 'java' })
  for (const id of ['nn2', 'nn1']) await cluster.controllers.get(id).kill()
  for (const line of ['-transitionToStandby nn1', '-transitionToActive nn2']) {
    const args = [...line.split(' '), '--forcemanual']
    expect(await cluster.baton('haadmin', args, 'y\n')).toMatchObject({ exitCode: 0 })
  }
  cluster.startController('java', 'nn1')
  const readStates = async () => (await cluster.baton('haadmin', ['-getAllServiceState'])).stdout
  await expect.poll(readStates, { timeout: 60_000, interval: 1000 }).toMatch(/ active[^]* active/)
})
