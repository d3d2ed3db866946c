/** Runs the `baton` program in a pipe, without a terminal, and with signals that a JVM survives. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { Child, freePorts, until } from '../../support/child.ts'
import { fourLetterWord } from '../../support/four-letter-word.ts'
import { BATON, temporaryDirectory } from '../../support/paths.ts'
import { calmRig } from './calm-rig.ts'

const undisturbed = calmRig()

test('every daemon logs a state report on SIGQUIT, and ignores SIGUSR1, SIGPIPE and SIGXFSZ', () =>
  undisturbed(async rig => {
    const daemons = [
      [rig.server, /"role":"standalone".*"sessions":\d+/],
      [rig.journalNode, /"promisedEpoch":[1-9]/],
      [rig.controller('nn1'), /"component":"zkfc","state":\{"role":"\w+"/],
      [rig.nameNode('nn1'), /process \d+ has run for/],
    ] as const
    for (const [child, state] of daemons) {
      for (const signal of ['SIGUSR1', 'SIGPIPE', 'SIGXFSZ', 'SIGQUIT'] as const)
        child.signal(signal)
      const report = () => child.log.split('\n').find(line => line.includes('state report'))
      expect(await until(`${child.name} reports`, report, { watch: [child] })).toMatch(state)
      expect(child.log).not.toContain('Debugger')
      expect(child.exitCode).toBeUndefined()
    }
  }))

test('a server stops cleanly on SIGTERM as soon as it serves clients', async () => {
  const { path, remove } = temporaryDirectory('early-stop')
  onTestFinished(remove)
  const [port, admin] = await freePorts(2)
  const file = join(path, 'zoo.cfg')
  writeFileSync(file, `dataDir=${path}/data\nclientPort=${port}\nadmin.serverPort=${admin}\n`)
  const command = [...BATON, 'server', file]
  const server = new Child({ name: 'server', command, logFile: join(path, 'log') })
  const address = { host: '127.0.0.1', port }
  const isServing = async () => (await fourLetterWord(address, 'srvr')).includes('standalone')
  await until('the server serves clients', isServing, { everyMs: 1, watch: [server] })
  expect(await server.stop(), server.log).toBe(0)
})

test('baton journal compare prints no progress messages if it does not run in a terminal', () =>
  undisturbed(async rig => {
    const { exitCode, stdout, stderr } = await rig.baton(['journal', 'compare'])
    expect([exitCode, stderr]).toEqual([0, ''])
    expect(stdout).toMatch(/^1-/m)
  }))

test('baton txnlog show waits for a slow pipe reader, so its output can be larger than its heap', () =>
  undisturbed(async rig => {
    const count = 200
    const lines = `create /big\n${`set /big ${'x'.repeat(500_000)}\n`.repeat(count)}`
    expect((await rig.baton(['zkcli', '-server', rig.connectString], lines)).exitCode).toBe(0)
    const [node, program] = BATON
    const show = ['txnlog', 'show', join(rig.conf, 'zoo.cfg'), '--path', '/big', '--data']
    const child = execa(node, ['--max-old-space-size=48', program, ...show], { buffer: false })
    // The reader starts once the command has filled the pipe and has stopped reading the log.
    const bytesRead = () => /^rchar: (\d+)/.exec(readFileSync(`/proc/${child.pid}/io`, 'utf8'))?.[1]
    child.stdout.on('readable', () => {})
    let before: string | undefined
    const isWaiting = () => child.stdout.readableLength > 0 && before === (before = bytesRead())
    await until('the command waits', isWaiting, { everyMs: 300 })
    expect(Number(before)).toBeLessThan(50_000_000)
    let length = 0
    for await (const bytes of child.stdout) length += bytes.length
    expect(length).toBeGreaterThan(count * 500_000)
    expect((await child).exitCode).toBe(0)
  }))

test('baton status --watch exits when the program that reads its output has exited', () =>
  undisturbed(async rig => {
    const script = '"$@" status --watch --json | head -n 1'
    const options = { env: { HADOOP_CONF_DIR: rig.conf }, timeout: 60_000 }
    const { stdout } = await execa('sh', ['-c', script, 'sh', ...BATON], options)
    expect(JSON.parse(stdout)).toHaveProperty('nameservices')
  }))
