import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { NodeExec } from '@baton/runtime/node'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { NodeFencer } from './index.ts'
import {
  configuration,
  FakeExec,
  fencingRuntime,
  never,
  NN1,
} from '../../test/fencing/fake-exec.ts'

const METHODS = 'dfs.ha.fencing.methods'
const KEYS = 'dfs.ha.fencing.ssh.private-key-files'
const CHECKS = 'baton.fencing.shell.checks'
const LOGIN = { [METHODS]: 'sshfence', 'baton.fencing.ssh.rehearsal': 'login' }

function rehearse(entries, exec, environment) {
  const surroundings = environment === undefined ? {} : { environment }
  const fencer = NodeFencer.create(configuration(entries), fencingRuntime(exec), surroundings)
  return fencer.rehearse(NN1, never())
}

describe('a rehearsal (dry run) of sshfence', () => {
  const answering = answers =>
    new FakeExec(({ command }) => {
      return answers[command.at(-1)] ?? answers[command[0]] ?? { stdout: 'baton-login\n' }
    })

  test.each([
    ['/k/good', 'partly'],
    ['/k/open', 'partly'],
    ['/k/gone,/k/good', 'partly'],
    ['/k/gone', 'failed'],
  ])(
    'by default only the key files are read, and %s gives the outcome %s',
    async (files, outcome) => {
      const exec = answering({
        '/k/gone': { exitCode: 255, stderr: 'No such file or directory' },
        '/k/open': { exitCode: 255, stderr: 'WARNING: UNPROTECTED PRIVATE KEY FILE!' },
      })
      expect(await rehearse({ [METHODS]: 'sshfence', [KEYS]: files }, exec)).toMatchObject([
        { outcome },
      ])
      expect(new Set(exec.runs.map(({ command }) => command[0]))).toEqual(new Set(['ssh-keygen']))
    },
  )

  test('with rehearsal=login, the dry run logs in but runs no command, because a forced command on the host might fence', async () => {
    const exec = answering({})
    const [found] = await rehearse(LOGIN, exec)
    expect(found).toMatchObject({ method: 'sshfence', outcome: 'partly' })
    for (const { command } of exec.runs) {
      expect(command.slice(-2)[0]).toBe('--')
      expect(command).toContain('-N')
    }
    const refused = answering({
      host1: { exitCode: 255, stderr: 'Permission denied (publickey).' },
    })
    expect(await rehearse(LOGIN, refused)).toMatchObject([
      {
        outcome: 'failed',
        text: expect.stringContaining('host1: the login was refused'),
        isLoginRefused: true,
      },
    ])
  })

  test.each([
    ['able 7 java', 'proven', 'may kill the process that holds the port (7 java)'],
    ['idle', 'proven', 'no process holds the port'],
    ['unseen', 'failed', 'cannot see which'],
    ['denied 7', 'failed', 'may not kill'],
    ['fenced 7:9', 'failed', ''],
  ])(
    'with rehearsal=commands, the verdict "%s" gives the outcome %s',
    async (said, outcome, text) => {
      const exec = answering({ ssh: { stdout: `baton-fence ${said}\n` } })
      const entries = { [METHODS]: 'sshfence', 'baton.fencing.ssh.rehearsal': 'commands' }
      const [found] = await rehearse(entries, exec)
      expect(found).toMatchObject({ outcome, text: expect.stringContaining(text) })
      expect(exec.runs[0].options.stdin).not.toMatch(/fuser -k|kill -9 "/)
    },
  )

  test('the dry run reports ssh key files that are unusable or readable by other users', async () => {
    const files = '/k/gone, /k/open,/k/typed,/k/text,/k/good,~/.ssh/id,/k/%u'
    const exec = answering({
      '/k/gone': { exitCode: 255, stderr: '/k/gone: No such file or directory' },
      '/k/open': { exitCode: 255, stderr: 'WARNING: UNPROTECTED PRIVATE KEY FILE!' },
      '/k/typed': { exitCode: 255, stderr: 'Load key "/k/typed": incorrect passphrase supplied' },
      '/k/text': { exitCode: 255, stderr: 'Load key "/k/text": error in libcrypto' },
    })
    const [found] = await rehearse({ ...LOGIN, [KEYS]: files }, exec)
    expect(found.text.split('; ').slice(2)).toEqual([
      `${KEYS} names /k/gone, which does not exist`,
      `${KEYS} names /k/open, which other users can read: it is still used, but they can log in with it too`,
      `${KEYS} names /k/typed, which has a passphrase that the controller cannot enter`,
      `${KEYS} names /k/text, which is not a private key that ssh can read`,
    ])
  })
})

test('with rehearsals turned off, no program runs for any method', async () => {
  const exec = new FakeExec()
  const entries = {
    ...LOGIN,
    [METHODS]: 'sshfence\nshell(/opt/off)',
    [KEYS]: '/k/good',
    [CHECKS]: 'shell(/opt/off) => /opt/check',
    'baton.fencing.rehearsals.enabled': 'false',
  }
  expect(await rehearse(entries, exec)).toMatchObject([{ isUntried: true }, { isUntried: true }])
  expect(exec.runs).toEqual([])
})

describe('the check of a shell method', () => {
  /** Returns the results of a rehearsal, and the configured commands that it has run. */
  async function withChecks(methods, checks) {
    const exec = new FakeExec()
    const found = await rehearse({ [METHODS]: methods, [CHECKS]: checks }, exec)
    const ran = exec.runs.flatMap(({ command }) => (command[1] === '-e' ? command[3] : []))
    return { found, ran }
  }

  test.each([
    ['shell(pdu off 1)\nshell(other)', ['proven', 'partly']],
    ['shell(other)\nshell(pdu off 1) # rack 1', ['partly', 'proven']],
    ['shell(pdu off 2)\nshell(other)', ['partly', 'partly']],
  ])('a check proves only the method that it names in full: %j', async (methods, outcomes) => {
    const { found } = await withChecks(
      methods,
      '\r\n # racks\r\n shell(pdu off 1)=>  pdu status 1 \r\n',
    )
    expect(found.map(({ outcome }) => outcome)).toEqual(outcomes)
  })

  test.each([
    '/opt/off.sh hidden',
    '/opt/off.sh',
    '/opt/off.sh --check "hidden"',
    'BATON_FENCING_REHEARSAL=true /opt/off.sh hidden',
    'cd /opt&&sudo ./off.sh hidden;true',
    'shell(/opt/off.sh hidden)',
    '/opt/second.sh status',
  ])('the check %s is refused, because it contains a fencing command', async check => {
    const method = 'shell(/opt/off.sh hidden)'
    const methods = `${method}\nshell(/bin/true, sudo /opt/second.sh $source_host)`
    const { found, ran } = await withChecks(methods, `${method} => ${check}`)
    expect(ran).toEqual([])
    expect(found[0]).toMatchObject({
      isUntried: true,
      isCheckRefused: true,
      text: expect.stringContaining('is refused'),
    })
    expect(found[0].text).not.toContain('hidden')
  })

  test.each([
    'sudo -n /opt/off.sh',
    '/usr/bin/sudo -u root -- /opt/off.sh',
    'timeout -s KILL 20 bash -eu /opt/off.sh',
    'RACK=1 /opt/off.sh',
    '/opt/off.sh >> /var/log/fencing.log 2>&1',
    '/opt/off.sh 2>&1 | logger -t fencing',
    '/opt/off.sh || true',
  ])('the script in %s cannot be its own check, but another script can', async command => {
    const method = `shell(${command})`
    expect((await withChecks(method, `${method} => /opt/off.sh --check`)).ran).toEqual([])
    const other = command.replace('off.sh', 'status.sh')
    expect((await withChecks(method, `${method} => ${other}`)).ran).toEqual([other])
  })

  test.each([
    ['fence_apc -n rack#1 -o status # nn1', ['fence_apc -n rack#1 -o status']],
    ['fence_apc -n 1\n  -o status', []],
    ['fence_apc -n 1 \\\n  -o status', []],
  ])('the check %j runs whole or not at all', async (check, expected) => {
    expect((await withChecks('shell(off)', `shell(off) => ${check}`)).ran).toEqual(expected)
  })

  test('a line that is malformed, repeated or left over runs nothing, and the others still work', async () => {
    const checks = [
      'off',
      'shell(off) =>',
      'shell(old) => a',
      'shell(off) => b && true',
      'shell(off) => c',
    ]
    const { ran } = await withChecks('shell(off)\nshell(/bin/true)', checks.join('\n'))
    expect(ran).toEqual(['b && true'])
  })
})

describe('a rehearsal (dry run) of shell fencing', () => {
  let directory
  const script = (name, body, mode = 0o755) => {
    const path = join(directory, name)
    writeFileSync(path, `#!/bin/bash\n${body}\n`, { mode })
    return path
  }
  const FENCES = 'echo fenced >> "$(dirname "$0")/fenced"'
  const AWARE = `
    if [ -n "\${BATON_FENCING_REHEARSAL:-}" ]; then
      echo "looks at $target_host" >&2
      exit "\${1:-0}"
    fi
    ${FENCES}`
  const EXECS = new NodeExec()
  const rehearseCommand = async command => {
    const found = await rehearse({ [METHODS]: `shell(${command})` }, EXECS, process.env)
    return found[0]
  }
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'baton-rehearsal-'))
  })
  afterAll(() => rmSync(directory, { recursive: true }))

  test('a rehearsal runs the check with the variables of the method, and reports its result', async () => {
    const method = `shell(${script('off.sh', FENCES)})`
    const endingWith = code => {
      const check = `${method} => echo "looks at $target_host"; exit ${code}`
      return rehearse({ [METHODS]: method, [CHECKS]: check }, EXECS, process.env)
    }
    expect(await endingWith(0)).toMatchObject([
      {
        outcome: 'proven',
        text: "the check 'echo …' has passed",
        textWithOutput: 'looks at host1',
      },
    ])
    expect(await endingWith(3)).toMatchObject([
      {
        outcome: 'failed',
        text: "the check 'echo …' failed: the command ended with exit code 3",
        textWithOutput: expect.stringMatching(/^looks at host1 .*exit code 3/),
      },
    ])
    expect(existsSync(join(directory, 'fenced'))).toBe(false)
  })

  test('the checks may be in a file, which is read for each rehearsal', async () => {
    const method = `shell(${script('off.sh', FENCES)})`
    const file = join(directory, 'checks')
    const rehearseNow = () =>
      rehearse({ [METHODS]: method, [CHECKS]: `@${file}` }, EXECS, process.env)
    expect(await rehearseNow()).toMatchObject([
      { isCheckRefused: true, text: expect.stringContaining(`${file} cannot be read`) },
    ])
    writeFileSync(file, `${method} => echo on\n`)
    expect(await rehearseNow()).toMatchObject([{ outcome: 'proven' }])
  })

  test('the dry run reports 30 s, or the limit that the script declares up to the timeout', async () => {
    const quick = script('quick.sh', 'BATON_FENCING_LIMIT_SECONDS=25')
    const slow = script('slow.sh', 'BATON_FENCING_LIMIT_SECONDS=900')
    const commands = [quick, slow, script('own.sh', AWARE), `${quick}; sleep 60`]
    const found = await Promise.all(commands.map(rehearseCommand))
    expect(found.map(({ limitMs }) => limitMs)).toEqual([25_000, 300_000, 30_000, 30_000])
  })

  test('a rehearsal never runs a fencing script, even if that has a guard for rehearsals', async () => {
    // Like sudo, `env -i` clears the variable on which the guard relies.
    const guarded = script('guarded.sh', `[ -n "$AGAIN" ] || exec env -i AGAIN=1 "$0"\n${AWARE}`)
    expect(await rehearseCommand(guarded)).toMatchObject({ outcome: 'partly', isUntried: true })
    expect(existsSync(join(directory, 'fenced'))).toBe(false)
  })

  test('the dry run fails if the program is missing or not executable', async () => {
    const plain = script('plain.txt', '', 0o644)
    expect(await rehearseCommand(`${directory}/gone.sh nn1`)).toMatchObject({
      outcome: 'failed',
      text: `${directory}/gone.sh does not exist`,
    })
    // A controller runs the second of two commands.
    expect(await rehearseCommand(`/bin/true, ${plain}; exit 0`)).toMatchObject({
      outcome: 'failed',
      text: `${plain} is not a file that this account may execute`,
    })
  })

  test('the result of a dry run omits the arguments of the fencing command, which may contain a password', async () => {
    const commands = ['ipmitool -P hidden', 'ipmitool -P hidden2', 'P=hidden off', '"$X" hidden']
    const methods = [...commands.map(command => `shell(${command})`), 'shell(/bin/true)']
    const found = await rehearse({ [METHODS]: methods.join('\n') }, new FakeExec())
    expect(found.map(({ method }) => method)).toEqual([
      'shell(ipmitool …)',
      'shell(ipmitool …) 2',
      'shell(…)',
      'shell(…) 4',
      'shell(/bin/true)',
    ])
    const conf = configuration({ [METHODS]: methods.join('\n') })
    const exec = new FakeExec(() => ({ exitCode: 1 }))
    const fenced = await NodeFencer.create(conf, fencingRuntime(exec)).fence(NN1, {
      signal: never(),
    })
    expect(JSON.stringify([found, fenced])).not.toContain('hidden')
  })

  test('real fencing never passes BATON_FENCING_REHEARSAL to a script, even if the controller has it set', async () => {
    const aware = script('aware.sh', AWARE)
    const environment = { ...process.env, BATON_FENCING_REHEARSAL: 'true' }
    const conf = configuration({ [METHODS]: `shell(${aware})`, BATON_FENCING_REHEARSAL: 'true' })
    const fencer = NodeFencer.create(conf, fencingRuntime(EXECS), { environment })
    expect(await fencer.fence(NN1, { signal: never() })).toMatchObject({ ok: true })
    rmSync(join(directory, 'fenced'))
  })
})
