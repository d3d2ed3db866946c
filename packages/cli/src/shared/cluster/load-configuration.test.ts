import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { commandCompleter } from '@baton/hadoop'
import { cmd } from '@baton/runtime'
import type { CliIo } from '../../index.ts'
import { run } from '../../../test/test-io.ts'
import { FOR_OTHER_SHELLS, loadConfiguration } from './load-configuration.ts'

const HINT =
  'no configuration was read: give --conf DIR or set HADOOP_CONF_DIR' +
  ' (a directory with core-site.xml and hdfs-site.xml)\n'
let directory = ''

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'baton-conf-'))
  const site = '<configuration></configuration>'
  await writeFile(join(directory, 'hdfs-site.xml'), site)
})
afterAll(() => rm(directory, { recursive: true }))

test('a value that baton adopt has hidden in a variable is the raw value of its key', async () => {
  const io = { env: { BATON_VALUE_1: 'pdu1', OWN: 'x' }, runtime: async () => createNodeRuntime() }
  const overrides = Object.entries({ hidden: '${env.BATON_VALUE_1}', own: '${env.OWN}' })
  const conf = await loadConfiguration(io, { conf: directory, overrides })
  expect([conf.getRaw('hidden'), conf.getRaw('own')]).toEqual(['pdu1', '${env.OWN}'])
})

test('advice that a notification passes on names the directory of HADOOP_CONF_DIR', async () => {
  const env = { HADOOP_CONF_DIR: directory, [FOR_OTHER_SHELLS]: '1' }
  const io = { env, runtime: async () => createNodeRuntime() }
  const complete = commandCompleter(await loadConfiguration(io, { overrides: [] }), undefined)
  expect(complete(batonCmdOnOne('resume'))).toBe(cmd`baton --conf ${directory} resume`)
})

test('haadmin adds a hint to its error if no configuration was found', async () => {
  expect(await run(['haadmin', '-getAllServiceState'])).toEqual({
    rc: 255,
    stdout: '',
    stderr: `Failed to get service IDs\n${HINT}`,
  })
  const one = await run(['haadmin', '-getServiceState', 'nn1'])
  expect(one.rc).toBe(255)
  const text = 'Illegal argument: Unable to determine the name service ID.\n'
  expect(one.stderr).toBe(text + HINT)
})

test('zkfc adds a hint to its error if no configuration was found', async () => {
  const found = await run(['zkfc', '-D', 'baton.log.level=silent'])
  expect(found.rc).toBe(1)
  expect(found.stderr).toMatch(/^dfs\.nameservices \(not set\)/)
  expect(found.stderr.endsWith(HINT)).toBe(true)
})

test('a JournalNode without a configuration warns at startup and names its edits directory', async () => {
  const argv = ['journalnode', '-D', 'baton.log.level=silent']
  for (const name of ['rpc', 'http']) argv.push('-D', `dfs.journalnode.${name}-address=127.0.0.1:0`)
  const onSignal: CliIo['onSignal'] = (_signals, stop) => {
    queueMicrotask(() => stop('SIGTERM'))
    return () => {}
  }
  const started = (key: string) => run([...argv, '-D', `${key}=${directory}`], { io: { onSignal } })
  const { stderr } = await started('hadoop.tmp.dir')
  expect(stderr).toContain(`WARN: ${HINT}`)
  const where = 'edits.dir is not set: no new journal is created in /tmp/hadoop/dfs/journalnode/'
  expect(stderr).toContain(where)
  expect(await started('dfs.journalnode.edits.dir')).toEqual({ rc: 0, stdout: '', stderr: '' })
})

test('the hint about a missing configuration is not printed if a configuration was found in any supported place', async () => {
  const argv = ['haadmin', '-getAllServiceState']
  const bare = { rc: 255, stdout: '', stderr: 'Failed to get service IDs\n' }
  expect(await run(['--conf', directory, ...argv])).toEqual(bare)
  expect(await run(['--conf', join(directory, 'hdfs-site.xml'), ...argv])).toEqual(bare)
  expect(await run(argv, { env: { HADOOP_CONF_DIR: directory } })).toEqual(bare)
  expect(await run(argv, { io: { defaultConfDirectory: directory } })).toEqual(bare)
})

test('HADOOP_CONF_DIR takes precedence over the default directory', async () => {
  const env = { HADOOP_CONF_DIR: '/no/such' }
  const io = { defaultConfDirectory: directory }
  const found = await run(['haadmin', '-getAllServiceState'], { env, io })
  expect(found.stderr).toContain('configuration directory /no/such')
})

test('a command finds the installed Hadoop last, and accepts --conf in any position', async () => {
  const at = path => join(directory, path)
  const site = name =>
    `<configuration><property><name>dfs.nameservices</name><value>${name}</value></property></configuration>`
  const ofJournalNode = `#!/bin/sh\n[ $4 = baton-journalnode ] && echo Environment=HADOOP_CONF_DIR=${at('journal')}`
  const files = {
    'home/etc/hadoop/hdfs-site.xml': site('home'),
    'home/bin/hdfs': '',
    'fresh/etc/hadoop/hdfs-site.xml': '<configuration/>',
    'my unit/hdfs-site.xml': site('unit'),
    'other/hdfs-site.xml': site('other'),
    'journal/hdfs-site.xml': site('journal'),
    'variable/systemctl': `#!/bin/sh\necho 'ExecStart={ path=/bin/baton ; argv[]=baton zkfc --conf ${at('my unit')} $OPTS ; }'`,
    'shell/systemctl': `#!/bin/sh\necho 'ExecStart={ path=/bin/sh ; argv[]=sh -c baton zkfc --conf ${at('other')} >log ; }'`,
    'journal/systemctl': ofJournalNode,
    'bin/systemctl': `${ofJournalNode} || echo 'Environment=A=1 "HADOOP_CONF_DIR=${at('my unit')}"'`,
  }
  for (const [name, text] of Object.entries(files)) {
    await mkdir(dirname(at(name)), { recursive: true })
    await writeFile(at(name), text, { mode: 0o755 })
  }
  const found = async (env, args = [], io = {}) => {
    const { stderr } = await run(['fence', 'test', '-ns', 'unknown', ...args], {
      env: { PATH: at('bin'), ...env },
      io,
    })
    return /dfs\.nameservices = "(\w+)"/.exec(stderr)?.[1] ?? stderr
  }
  const HADOOP_HOME = at('home')
  expect(await found({ HADOOP_HOME })).toBe('home')
  expect(await found({ PATH: at('home/bin') })).toBe('home')
  expect(await found({ HADOOP_HOME: at('fresh') })).toBe('unit')
  expect(await found({ PATH: at('journal') })).toBe('journal')
  expect(await found({ PATH: at('variable') })).toBe('unit')
  expect(await found({ PATH: at('shell') })).toBe('other')
  expect(await found({ HADOOP_HOME }, [], { defaultConfDirectory: at('other') })).toBe('other')
  expect(await found({ HADOOP_HOME }, ['--conf', at('other'), '--json'])).toBe('other')
})
