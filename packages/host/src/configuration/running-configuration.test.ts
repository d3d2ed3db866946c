import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { findRunningConfiguration } from './running-configuration.ts'

const root = mkdtempSync(join(tmpdir(), 'baton-running-'))
afterAll(() => rmSync(root, { recursive: true }))

function write(path, text) {
  mkdirSync(dirname(join(root, path)), { recursive: true })
  writeFileSync(join(root, path), text)
}
for (const name of ['a', 'b', 'home/etc/hadoop']) write(`${name}/hdfs-site.xml`, '<property>')

const NAME_NODE = ['java', '-Dproc_namenode', `-Dhadoop.home.dir=${root}/home`]
const withClassPath = name => ({
  env: { HADOOP_CONF_DIR: `${root}/b`, CLASSPATH: `${root}/${name}:/x` },
})

function find(processes, program = { mode: 0o755 }) {
  const usual = { pid: 7, uid: process.getuid(), args: NAME_NODE, env: {} }
  return findRunningConfiguration({
    host: async () => ({
      processes: async () => processes.map(one => ({ ...usual, ...one })),
      stat: async () => program,
    }),
    runtime: async () => ({ exec: { run: async () => ({ stdout: 'alice\n' }) } }),
  })
}

test.each([
  ['its class path', [withClassPath('a')], 'a'],
  ['its command line, if its environment is hidden', [{}], 'home/etc/hadoop'],
  ['its controller', [{ ...withClassPath('a'), args: ['java', '-Dproc_zkfc'] }], 'a'],
  ['nothing, if two NameNodes differ', ['a', 'b'].map(withClassPath), undefined],
  ['nothing, if it is in another network namespace', [{ isInOtherNetwork: true }], undefined],
])('the files of a running NameNode are found by %s', async (_, processes, directory) => {
  expect((await find(processes))?.directory).toBe(directory && join(root, directory))
})

test("the files of another user's process are not trusted", async () => {
  expect(await find([{ uid: process.getuid() + 1 }])).toMatchObject({ isTrusted: false })
})

test('the files are not trusted if the process runs a set-user-ID program', async () => {
  expect(await find([{}])).toMatchObject({ isTrusted: true })
  expect(await find([{}], { mode: 0o4755 })).toMatchObject({ isTrusted: false })
})
