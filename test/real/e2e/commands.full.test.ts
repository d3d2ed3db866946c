import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { Child, freePorts, run, until } from '../../support/child.ts'
import { BATON, temporaryDirectory } from '../../support/paths.ts'
import { calmRig } from './calm-rig.ts'
import { sampleZooCfg } from './rig.ts'

const undisturbed = calmRig()

type Row = readonly [given: readonly string[], code: number, says: readonly string[]]

const ROWS: readonly Row[] = [
  [['frobnicate'], 1, ['frobnicate']],
  [['--frobnicate'], 1, ['--frobnicate']],
  [['-D', 'novalue', 'haadmin', '-getAllServiceState'], 1, ['novalue', 'expected key=value']],
  [['haadmin'], 255, ['Usage: ']],
  [['haadmin', '-frobnicate'], 255, ['frobnicate']],
  [['haadmin', '-getServiceState', 'nn9'], 255, ['nn9']],
  [['haadmin', '-transitionToActive', 'nn2'], 255, ['Automatic failover is enabled']],
  [['haadmin', '-transitionToStandby', '--forcemanual', 'nn1'], 255, ['forcemanual']],
  [['zkcli', '-server', '127.0.0.1:1', '-timeout', '1000', 'ls', '/'], 3, ['127.0.0.1:1']],
  [['zkcli', 'frobnicate'], 2, ['frobnicate']],
  [['server'], 2, ['Usage: baton server']],
  [['server', '/nowhere/zoo.cfg'], 2, ['/nowhere/zoo.cfg: no such file']],
  [['server', '--ensemble', '3'], 2, ['--ensemble needs --dir', 'Usage: baton server']],
  [['server', '--ensemble', 'x', '--dir', '/nowhere'], 2, ['Expected a whole number from 1 to 9']],
  [['server', '--ensemble', '3', '--dir', '/proc/none'], 2, ['--dir /proc/none cannot be used']],
]

test('a server started with nohup survives SIGHUP', async () => {
  const { path: directory, remove } = temporaryDirectory('nohup')
  const [port = 0] = await freePorts(1)
  const ensemble = ['--ensemble', '1', '--dir', directory, '--client-port', `${port}`]
  const command = ['nohup', ...BATON, 'server', ...ensemble]
  const child = new Child({ name: 'nohup', command, logFile: join(directory, 'log') })
  try {
    const options = { watch: [child] }
    await until('it serves', () => child.log.includes('The ensemble serves'), options)
    child.signal('SIGHUP')
    // If SIGHUP had stopped the server, the server would have logged that before this command
    // returns.
    const asked = await run([...BATON, 'zkcli', '-server', `127.0.0.1:${port}`, 'ls', '/'])
    expect(asked.exitCode, asked.text).toBe(0)
    expect(child.log).not.toContain('stopped')
    expect(child.exitCode).toBeUndefined()
  } finally {
    expect(await child.stop()).toBe(0)
    remove()
  }
})

describe.concurrent('a command with wrong arguments', () => {
  test.each(ROWS)('baton with the arguments %j exits with code %i', async (args, code, says) => {
    await undisturbed(async rig => {
      const ended = await rig.baton(args)
      expect(ended.exitCode, ended.text).toBe(code)
      for (const part of says) expect(ended.text).toContain(part)
    })
  })

  test.each([
    ['a tick that is no number', { tickTime: 'often' }, '', 'tickTime'],
    ['a port out of range', { clientPort: '99999' }, '', 'clientPort'],
    ['an ensemble without limits', {}, 'server.1=a:1:2\nserver.2=b:1:2\n', 'initLimit'],
  ])(
    'a zoo.cfg with %s is refused, and the error names the file and the key',
    async (name, values, more, key) => {
      await undisturbed(async rig => {
        const directory = join(rig.directory, `zoo ${name}`)
        mkdirSync(directory)
        const file = join(directory, 'zoo.cfg')
        writeFileSync(file, `${sampleZooCfg({ dataDir: directory, ...values })}${more}`)
        const ended = await rig.baton(['server', file])
        expect(ended.exitCode, ended.text).toBe(2)
        expect(ended.stderr).toContain(file)
        expect(ended.stderr).toContain(key)
      })
    },
  )
})
