import { mkdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { freePorts, run } from '../../../support/child.ts'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'

const SCRIPT = join(ROOT, 'deploy/ansible/roles/baton/files/ensemble.sh')

test('the Ansible role asks every server of dynamicConfigFile, and fails if it cannot read that file', async () => {
  const { path, remove } = temporaryDirectory('ensemble-script')
  onTestFinished(remove)
  const [up, down] = await freePorts(2)
  const server = createServer(socket => socket.once('data', () => socket.end('Mode: leader\n')))
  await new Promise(listening => server.listen(up, '127.0.0.1', listening))
  onTestFinished(() => void server.close())
  mkdirSync(join(path, 'version-2'))
  writeFileSync(join(path, 'myid'), '1\n')
  const [file, dynamic] = [join(path, 'zoo.cfg'), join(path, 'zoo.cfg.dynamic')]
  writeFileSync(file, `dataDir=${path}\nclientPort=${up}\ndynamicConfigFile=${dynamic}\n`)
  const ask = ports => {
    const line = (port, at) => `server.${at + 1}=127.0.0.1:1:2:participant;0.0.0.0:${port}\n`
    if (ports) writeFileSync(dynamic, ports.map(line).join(''))
    return run(['bash', SCRIPT, file])
  }
  expect(await ask()).toMatchObject({ exitCode: 1, stdout: expect.stringContaining(dynamic) })
  const { exitCode, stdout } = await ask([up, down])
  expect(stdout).toContain(`:${up} leader, this host\n127.0.0.1:${down} does not serve\n`)
  expect([exitCode, (await ask([up])).exitCode]).toEqual([1, 0])
})
