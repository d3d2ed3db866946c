import { chmodSync, chownSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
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
  environ: `HADOOP_CONF_DIR=${root}/b\0CLASSPATH=${root}/${name}:/x`,
})
const io = { runtime: async () => ({ exec: { run: async () => ({ stdout: 'alice\n' }) } }) }

function writeProcesses(proc, processes) {
  for (const [at, files] of processes.entries()) {
    for (const [name, text] of Object.entries({ cmdline: NAME_NODE.join('\0'), ...files }))
      write(`${proc}/${at + 1}/${name}`, text)
  }
  return join(root, proc)
}

test.each([
  ['its class path', [withClassPath('a')], 'a'],
  ['its command line, if its environment is hidden', [{}], 'home/etc/hadoop'],
  ['its controller', [{ ...withClassPath('a'), cmdline: 'java\0-Dproc_zkfc' }], 'a'],
  ['nothing, if two NameNodes differ', ['a', 'b'].map(withClassPath), undefined],
  ['nothing, if it runs in a container', [{ status: 'NSpid:\t9\t1\n' }], undefined],
])('the files of a running NameNode are found by %s', async (name, processes, directory) => {
  const found = await findRunningConfiguration(io, writeProcesses(name, processes))
  expect(found?.directory).toBe(directory && join(root, directory))
})

test("the files of another user's process are not trusted", async () => {
  const proc = writeProcesses('other', [{}])
  const isRoot = process.getuid() === 0
  if (isRoot) chownSync(join(proc, '1'), 4_711, 4_711)
  expect(await findRunningConfiguration(io, proc)).toMatchObject({ isTrusted: !isRoot })
})

test('the files are not trusted if the process runs a set-user-ID program', async () => {
  const proc = writeProcesses('set-uid', [{ exe: '' }])
  expect(await findRunningConfiguration(io, proc)).toMatchObject({ isTrusted: true })
  chmodSync(join(proc, '1/exe'), 0o4600)
  expect(await findRunningConfiguration(io, proc)).toMatchObject({ isTrusted: false })
})
