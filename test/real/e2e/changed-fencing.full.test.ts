import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { until } from '../../support/child.ts'
import { Rig } from './rig.ts'

/*
 * Changes the fencing method while real controllers are running. Each test continues where the
 * previous one ended.
 */

let rig
beforeAll(async () => {
  rig = await Rig.start('changed-fencing', {
    // With the defaults, a NameNode that is proven dead or whose lease has expired needs no fencing
    // method.
    hdfs: { 'baton.zkfc.fence-dead-process': 'true', 'baton.zkfc.lease.ms': '0' },
  })
})
afterAll(() => rig.stop())

const methodsAre = (...commands) => {
  const methods = commands.map(command => `shell(${command})`).join('\n')
  const file = join(rig.conf, 'hdfs-site.xml')
  const text = readFileSync(file, 'utf8')
  const value = /(<name>dfs\.ha\.fencing\.methods<\/name>\s*<value>)[^<]*/
  expect(text).toMatch(value)
  writeFileSync(
    file,
    text.replace(value, (_all, before) => before + methods),
  )
}

test('a running controller uses a new fencing method from its configuration files without being restarted', async () => {
  const mark = join(rig.directory, 'new-method')
  methodsAre(`touch ${mark}`)
  await rig.nameNode('nn1').kill()
  await rig.untilActive('nn2')
  expect(existsSync(mark)).toBe(true)
  expect(rig.fenced).toEqual([])
})

test('after the operator has fixed a failing fencing method, baton retry makes a NameNode active at once', async () => {
  rig.startNameNode('nn1')
  await rig.untilState('nn1', 'standby')
  methodsAre('exit 1')
  const from = rig.events('nn1').length
  await rig.nameNode('nn2').kill()
  // After four failures, the controller waits several seconds between attempts.
  const tries = () =>
    rig
      .events('nn1')
      .slice(from)
      .filter(({ kind }) => kind === 'retryScheduled')
  await until('four tries have failed', () => tries().length >= 4)
  methodsAre('exit 0')
  const { exitCode, stdout } = await rig.baton(['retry'])
  expect(stdout).toMatch(/^nn1: it is active/m)
  expect(exitCode).toBe(0)
})

test('baton status shows that a script has failed in a failover, also after a restart of the controller', async () => {
  rig.startNameNode('nn2')
  await rig.untilSettled()
  const script = join(rig.directory, 'windows.sh')
  writeFileSync(script, '#!/bin/sh\r\n', { mode: 0o755 })
  methodsAre(script, 'true')
  await rig.nameNode('nn1').kill()
  await rig.untilActive('nn2')
  const line =
    /last real run of shell\(.*windows.sh\) from nn2 against nn1, .* FAILED, exit code 12/
  const isShown = async () => line.test((await rig.baton(['status'])).stdout)
  await until('the status shows the run', isShown)
  await rig.controller('nn2').kill()
  rig.startController('nn2')
  await until('the status shows the run again', isShown)
})
