import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { NodeExec } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'
import { configuration, fencingRuntime, never, NN1 } from '../../test/fencing/fake-exec.ts'
import { showingOutput } from '../core/fencing/fence-results.ts'
import { NodeFencer } from './index.ts'

const BOM = '\uFEFF'
const BODY = 'touch "$0.ran"\nexit 0\n'
const GOOD = `#!/bin/bash\n${BODY}`
const crlf = text => text.replaceAll('\n', '\r\n')

/** Root sees every file, so the programs run as an ordinary user. */
const AS_USER =
  process.getuid() === 0 ? ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups'] : []
const exec = { run: (command, options) => new NodeExec().run([...AS_USER, ...command], options) }

/** Rehearses a method whose check passes. In `command`, FILE stands for the script. */
async function rehearse(command, text, { mode = 0o755, directoryMode = 0o777, ...more } = {}) {
  const root = mkdtempSync(join(tmpdir(), 'baton-script-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  if (AS_USER.length > 0)
    for (const path of [tmpdir(), root]) chmodSync(path, statSync(path).mode | 0o011)
  const directory = join(root, 'scripts')
  const file = join(directory, 'off')
  mkdirSync(directory)
  if (text !== undefined) writeFileSync(file, text, { mode })
  const method = `shell(${command.replace('FILE', file)})`
  const conf = configuration({
    'dfs.ha.fencing.methods': method,
    'bmc.passwd': 'Pw-77',
    'baton.fencing.shell.checks': `${method} => echo on`,
  })
  const surroundings = { environment: { PATH: '/usr/bin:/bin' }, ...more }
  const fencer = NodeFencer.create(conf, fencingRuntime(exec), surroundings)
  chmodSync(directory, directoryMode)
  const [found] = (await fencer.rehearse(NN1, never())).map(showingOutput)
  chmodSync(directory, 0o777)
  expect(existsSync(`${file}.ran`)).toBe(false)
  return { found, fence: () => fencer.fence(NN1, { signal: never() }) }
}

test.each([
  ['FILE', crlf(GOOD), 'failed', 'Windows line ends'],
  ['FILE', crlf(BODY), 'failed', 'Windows line ends'],
  ['FILE', `#!/bin/bash -e\r\n${BODY}`, 'failed', 'Windows line ends'],
  ['FILE', crlf('#!/usr/bin/env perl\nexit 0;\n'), 'failed', 'Windows line ends'],
  ['bash FILE', crlf(GOOD), 'failed', 'Windows line ends'],
  ['FILE', `${BOM}#!/usr/bin/perl\nexit(0);\n`, 'failed', 'byte order mark'],
  ['FILE', Buffer.from(BOM + GOOD, 'utf16le'), 'failed', 'UTF-16'],
  ['FILE', `#!/bin/gone\n${BODY}`, 'failed', '/bin/gone does not exist'],
  ['timeout 9 FILE', `#!/usr/bin/env gone\n${BODY}`, 'failed', 'gone is not in the PATH'],
  ['python1 FILE', GOOD, 'failed', 'python1 is not in the PATH'],
  ['FILE', `#!/usr/bin/env bash -e\n${BODY}`, 'failed', 'bash -e is not in the PATH'],
  ['/bin/bash -e FILE', undefined, 'failed', 'off does not exist'],
  ['FILE', `#!/bin/sh\n[ "$bmc_passwd" ] || exit\n${BODY}`, 'failed', 'pass-secrets=true'],
  ['FILE', BOM + GOOD, 'partly', 'byte order mark'],
  ['FILE', `#!/bin/sh\necho begins\r\n${BODY}`, 'partly', 'Windows line ends'],
  ['FILE', BODY, 'proven', /^on$/],
  ['FILE', `#! /usr/bin/env -S bash -e\n${BODY}`, 'proven', /^on$/],
  ['FILE', `#!/bin/sh\n# pasted\r\ncat <<E\noff\r\nE\n${BODY}`, 'proven', /^on$/],
  ['FILE', crlf('#!/usr/bin/perl -w\nexit 0;\n'), 'proven', /^on$/],
  ['perl FILE', crlf(`${BOM}#!/usr/bin/perl\nexit 0;\n`), 'proven', /^on$/],
  ['bash FILE', `#!/bin/gone\n${BODY}`, 'proven', /^on$/],
])('the rehearsal of %s with %j agrees with a real run', async (command, script, outcome, text) => {
  const { found, fence } = await rehearse(command, script)
  expect(found).toMatchObject({ outcome, text: expect.stringMatching(text) })
  expect((await fence()).ok).toBe(outcome !== 'failed')
})

test.each([
  ['sudo FILE', undefined, {}, 'failed', 'does not exist'],
  ['sudo FILE', GOOD, { mode: 0o644 }, 'failed', 'any account may execute'],
  ['sudo bash FILE', GOOD, { mode: 0o644 }, 'proven', /^on$/],
  ['sudo FILE', GOOD, { mode: 0o100 }, 'proven', 'was not examined'],
  ['sudo FILE', GOOD, { directoryMode: 0 }, 'proven', 'unknown whether'],
  ['FILE', GOOD, { directoryMode: 0 }, 'failed', 'unknown whether.*cannot run it'],
  ['sudo python1 FILE', GOOD, {}, 'proven', 'PATH is unknown'],
  ['sudo FILE', '#!/usr/bin/env own\n', {}, 'proven', 'PATH is unknown'],
  ['FILE', '#!/usr/bin/env own\n', { isEnvironmentGuessed: true }, 'proven', 'PATH is unknown'],
])(
  'the rehearsal of %s with %j and %j says only what it can see',
  async (command, script, options, outcome, text) => {
    const { found } = await rehearse(command, script, options)
    expect(found).toMatchObject({ outcome, text: expect.stringMatching(text) })
  },
)

test('a rehearsal fails and says why if no process can be started', async () => {
  const result = { exitCode: 126, stdout: '', stderr: '', whyNotStarted: 'no memory' }
  const conf = configuration({ 'dfs.ha.fencing.methods': 'shell(/opt/fence.sh)' })
  const fencer = NodeFencer.create(conf, fencingRuntime({ run: async () => result }))
  expect(await fencer.rehearse(NN1, never())).toMatchObject([
    { outcome: 'failed', text: 'no command can be started: no memory' },
  ])
})
