import {
  chmodSync,
  chownSync,
  existsSync,
  mkdtempSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNodeRuntime } from '@baton/runtime/node'
import { execaSync } from 'execa'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { FLAG_FILES, readJvmFlags } from './jvm-flags.ts'

const { exec } = createNodeRuntime()
const environment = { PATH: process.env.PATH, SERVER_JVMFLAGS: '-Dserver=1', JVMFLAGS: '-Dboth=2' }
let directory = ''
beforeEach(() => {
  directory = realpathSync(mkdtempSync(join(tmpdir(), 'baton-flags-')))
  writeFileSync(join(directory, 'site.sh'), 'JVMFLAGS=-Dsite=1')
})
afterEach(() => rmSync(directory, { recursive: true }))

async function read(files: Record<string, string>, options = { exec }) {
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text)
  const scripts = new Map(FLAG_FILES.filter(name => name in files).map(name => [name, files[name]]))
  const found = await readJvmFlags({
    directory,
    configName: 'zoo.cfg',
    scripts,
    environment,
    ...options,
  })
  return { ...found, flags: found.properties.map(([name, value]) => `-D${name}=${value}`) }
}

/** Returns the flags that `zkServer.sh` would pass to the JVM after it has read java.env. */
function flagsOfBash(): string[] {
  const command = `. "$ZOOCFGDIR/java.env" >&2; printf '%s\\0' $SERVER_JVMFLAGS $JVMFLAGS`
  const env = { ...environment, ZOOCFGDIR: directory }
  const { stdout } = execaSync('bash', ['--norc', '-c', command], { env, extendEnv: false })
  return stdout.split('\0').filter(word => word.startsWith('-D'))
}

test.each([
  'export SERVER_JVMFLAGS="-Xmx1g -Djute.maxbuffer=0x9fffff $SERVER_JVMFLAGS"',
  '#!/bin/sh\n# SERVER_JVMFLAGS="-Da=no"\nJVMFLAGS="${JVMFLAGS} -Dzookeeper.skipACL=yes" # on',
  `SERVER_JVMFLAGS='-Da=$b'\nSERVER_JVMFLAGS+=" -Dc=it's"\nexport SERVER_JVMFLAGS\n`,
  'OPTS="-Dx=1 \\\n  -Dy=2"\nexport JVMFLAGS="$OPTS ${NONE:--Dz=3}"\n',
  'export JVMFLAGS=-Dbare="quoted"end#\\;',
  'JVMFLAGS="-Djaas=$ZOOCFGDIR/jaas.conf -Dpassword=a\\b\\$c"',
  'JVMFLAGS="-Dwindows=yes"\r\n',
])(
  'the plain assignments %j are evaluated without bash, and give the same JVM flags as bash does',
  async script => {
    const { flags, isExact } = await read({ 'java.env': script }, {})
    expect([flags, isExact]).toEqual([flagsOfBash(), true])
  },
)

test.each([
  'if [ "$REPAIR" = yes ]; then\n  JVMFLAGS="-Dzookeeper.skipACL=yes"\nfi',
  '. "$ZOOCFGDIR/site.sh"',
  'echo starting && JVMFLAGS=-Dafter=1',
  'export ZK_SERVER_HEAP=512 JVMFLAGS=-Dsecond=1',
  'JVMFLAGS=-Dtemporary=1 true',
  'set -eu\nJVMFLAGS="-Dhost=$(echo a)\n -Dname=$HOSTNAME"',
  'JVMFLAGS="-Dempty=${NONE-x} -Dlong=$(printf %09000d 1)"',
  'unset JVMFLAGS; return\nJVMFLAGS=-Dlate=1',
])('the script %j gives the same JVM flags as it does in bash', async script => {
  const { flags, warnings } = await read({ 'java.env': script })
  expect([flags, warnings]).toEqual([flagsOfBash(), []])
})

test.each(['', 'true\n'])(
  "JVM flags are read from Debian's JAVA_OPTS, and later scripts override them (%j)",
  async start => {
    const { flags } = await read({
      environment: `${start}ZOOCFGDIR=/elsewhere\nJAVA_OPTS=-Ddebian=1\nA=1`,
      'zookeeper-env.sh': 'A=${A}2',
      'java.env': 'JVMFLAGS=-Dorder=${A}3',
    })
    expect(flags).toEqual(['-Ddebian=1', '-Dserver=1', '-Dorder=123'])
  },
)

test('variables that the JVM reads itself, such as JAVA_TOOL_OPTIONS, apply only if they are exported', async () => {
  const script = `export JAVA_TOOL_OPTIONS='-Dtool="a b"'\n_JAVA_OPTIONS=-Dprivate=1`
  const { flags } = await read({ 'java.env': script })
  expect(flags).toEqual(['-Dtool=a b', '-Dserver=1', '-Dboth=2'])
})

test.each([
  ['A=1\n. /missing/secret.sh', 'line 2: bash reports "No such file or directory"'],
  ['A=1\nJVMFLAGS=-Dpassword=secret )', 'line 2: bash reports "syntax error"'],
  ['A=1\nexit 0\nB=2', 'line 2: the script exited here with code 0'],
  ['set -e\nfalse\nB=2', 'line 2: the script exited here with code 1'],
])('the broken script %j is refused with its file and line', async (script, text) => {
  const { message } = await read({ 'java.env': script }).catch(error => error)
  expect(message).toContain(`${directory}/java.env cannot be used:\n  ${text}`)
  expect(message).not.toContain('secret')
})

test('if a script that sets JVM flags needs bash and bash is missing, the error names the line of the script', async () => {
  const options = { exec, environment: { PATH: directory } }
  await expect(read({ 'java.env': 'A=1\ntrue' }, options)).rejects.toThrow(
    /line 2: .* not installed/,
  )
})

test('a failing command in a script that sets JVM flags causes a warning, and so does an ignored JVM options file; neither warning shows a secret', async () => {
  const { warnings } = await read({ 'java.env': 'JVMFLAGS=@more\nA=1 -Dpassword=secret' })
  expect(warnings).toEqual([
    expect.stringContaining('java.env line 2: the script wrote to standard error'),
    expect.stringContaining('JVM flag @more: this file is not read'),
  ])
  expect(warnings.join()).not.toContain('secret')
})

test('a command that only inspects the configuration does not run the script with the JVM flags', async () => {
  const { isExact, warnings } = await read({ 'java.env': 'A=1\nB=$(touch $ZOOCFGDIR/ran)' }, {})
  expect([isExact, existsSync(join(directory, 'ran'))]).toEqual([false, false])
  expect(warnings).toEqual([expect.stringContaining('java.env line 2 is not a plain assignment')])
})

// Only root can give a file to another user.
test.runIf(process.getuid() === 0).each(FLAG_FILES)(
  "in a shared directory, the server does not run another user's %s",
  async name => {
    const files = { [name]: 'JVMFLAGS=-Dran=$(touch $ZOOCFGDIR/ran; echo yes)' }
    chmodSync(directory, 0o1777)
    expect((await read(files)).flags).toContain('-Dran=yes')
    rmSync(join(directory, 'ran'))
    chownSync(join(directory, name), 65_534, 65_534)
    const scripts = new Map(Object.entries(files))
    await expect(
      readJvmFlags({ directory, configName: 'zoo.cfg', scripts, environment, exec }),
    ).rejects.toThrow(`${name} cannot be used:\n  this script belongs to another user`)
    expect(existsSync(join(directory, 'ran'))).toBe(false)
  },
)

test.each([
  ['ZK_SERVER_HEAP=8000', '-Xmx8000m'],
  [
    'ZK_SERVER_HEAP=8000; export SERVER_JVMFLAGS="-Xmx$((4 * 8))g -XX:MaxRAMPercentage=50"',
    '-Xmx32g',
  ],
])('the limit of the heap is found in %s', async (text, flag) => {
  expect((await read({ 'java.env': text })).heapFlag).toBe(flag)
})
