import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Child, freePort, run, until } from '../support/child.ts'
import { BATON, ROOT, temporaryDirectory } from '../support/paths.ts'

/** Finds a client port from which `baton server --ensemble 3` derives only free ports. */
function findClientPort(): Promise<number> {
  return until('nine ports are free', async () => {
    const first = await freePort()
    const ports = [2181, 2888, 3888].flatMap(port => [0, 1, 2].map(at => first + port - 2181 + at))
    return (await Promise.all(ports.map(canListen))).every(Boolean) && first
  })
}

function canListen(port: number): Promise<boolean> {
  return new Promise(resolve => {
    const server = createServer().on('error', () => resolve(false))
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)))
  })
}

test('the first commands of zookeeper.md start three servers, fire a watch and cause an election', async () => {
  const { path: cwd, remove } = temporaryDirectory('zookeeper-page')
  onTestFinished(remove)
  const port = await findClientPort()
  const page = readFileSync(join(ROOT, 'deploy/manual/zookeeper.md'), 'utf8')
  const [start, watch, elect] = [...page.matchAll(/```sh\n(.*?)```/gs)].map(([, commands]) =>
    commands.replaceAll(/\b218\d\b/g, usual => String(port + Number(usual) - 2181)),
  )
  const program = `#!/bin/sh\nexec '${BATON.join("' '")}' "$@"\n`
  writeFileSync(join(cwd, 'baton'), program, { mode: 0o755 })
  const place = { cwd, env: { PATH: `${cwd}:${process.env['PATH']}` } }
  const type = (commands: string) => run(['bash', '-ec', commands], place)

  const command = ['bash', '-c', `exec ${start}`]
  const servers = new Child({ name: 'servers', command, logFile: join(cwd, 'log'), ...place })
  onTestFinished(() => servers.stop())
  const logged = (pattern: RegExp) =>
    until(`the log has ${pattern}`, () => pattern.exec(servers.log) ?? false, { watch: [servers] })
  const [, pid] = await logged(/leader +pid (\d+)/)
  const whole = await type(`baton ensemble --server 127.0.0.1:${port}`)
  expect(whole).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('3 of 3 voting') })

  const watched = await type(watch)
  expect(watched.exitCode, watched.text).toBe(0)
  expect(watched.stdout.match(/NodeDataChanged/g)).toHaveLength(1)

  const { text } = await type(elect.replace('PID', pid))
  expect(text).toMatch(/ leader .*2 of 3 voting servers are up/s)
  await logged(/elected .*founding=false votes=\d for (\d), \d for \1 .*reason=server \1 has /)
})
