/* Keeps the manual's samples of output true, by running their commands on a simulated cluster. */
import { BUILD } from '@baton/runtime'
import { expect, test } from 'vitest'
import project from '../../package.json' with { type: 'json' }
import { codeBlock, expectParts } from './generated.ts'
import { SampleCluster } from './sample-cluster.ts'

/** Any change of a daemon moves times and ids a little, and a sample is still true then. */
const VARYING = /\d\d:\d\d:\d\d(\.\d+)?|\d+ ms|\d+\.\d s|(?<=, )\d+ s|0x[\da-f]+/g
const wordsOf = text => text.replaceAll(VARYING, '#').split(/\s+/).join(' ')
const isSame = (old, now) => wordsOf(old) === wordsOf(now)

test('the samples in the manual are what the commands print', async () => {
  const cluster = await new SampleCluster().start()
  const sample = async (host, line, exitCode) => {
    const { rc, stdout, stderr } = await cluster.baton(host, line)
    expect({ rc, stderr }, stdout).toEqual({ rc: exitCode, stderr: '' })
    // Code that runs from its sources does not know its version.
    return codeBlock(`$ baton ${line}\n${stdout.replaceAll(BUILD.version, project.version)}`)
  }
  const healthy = await sample('nn1', 'status', 0)
  cluster.host('jn2').crash()
  await cluster.sim.runFor(10_000)
  const fault = await sample('nn1', 'status', 0)

  await expectParts('deploy/manual/operation.md', 'sample', { healthy, fault }, isSame)
})
