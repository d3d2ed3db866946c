import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'
import { MemoryDisk } from '../../test/storage/memory-disk.ts'
import { ensemble } from '../../test/zab/packets.ts'
import { DynamicConfig } from './dynamic-config.ts'
import { readZooCfg } from './read-zoo-cfg.ts'

const STATIC =
  'dataDir=/data\nclientPort=2181\ntickTime=2000\ninitLimit=5\nsyncLimit=2\n# ours\ndynamicConfigFile = /c/old\n'
const FILES = { file: '/c/zoo.cfg', dynamicConfigFile: '/c/old' }

test('a reconfiguration writes a new dynamic file and changes only the dynamicConfigFile line of zoo.cfg', async () => {
  const disk = new MemoryDisk()
  disk.files.set('/c/zoo.cfg', Buffer.from(STATIC))
  const list = { ...ensemble(4), version: 0x500000007 }
  await new DynamicConfig({ disk }, FILES).rewrite(list)
  const named = '/c/zoo.cfg.dynamic.500000007'
  expect(disk.files.get('/c/zoo.cfg').toString()).toBe(STATIC.replace('/c/old', named))
  const read = await readZooCfg(disk, '/c/zoo.cfg', { isCopy: true })
  expect([read.quorum.verifier.version, read.quorum.verifier.voters.size]).toEqual([0x500000007, 4])
})

test('rewriting zoo.cfg preserves its mode, its owner and a symbolic link', async () => {
  const directory = fs.mkdtempSync(`${tmpdir()}/baton-dynamic-`)
  onTestFinished(() => fs.rmSync(directory, { recursive: true }))
  const [file, target] = [`${directory}/zoo.cfg`, `${directory}/managed.cfg`]
  fs.writeFileSync(target, STATIC)
  fs.chmodSync(target, 0o664)
  if (process.getuid() === 0) fs.chownSync(target, 1234, 5678)
  fs.symlinkSync('managed.cfg', file)
  const { mode, uid, gid } = fs.statSync(target)
  const config = new DynamicConfig(createNodeRuntime(), { ...FILES, file })
  await config.rewrite({ ...ensemble(3), version: 7 })
  const named = `${file}.dynamic.7`
  expect(fs.readlinkSync(file)).toBe('managed.cfg')
  expect(fs.readFileSync(target, 'utf8')).toBe(STATIC.replace('/c/old', named))
  for (const path of [target, named]) expect(fs.statSync(path)).toMatchObject({ mode, uid, gid })
})

test('a zoo.cfg without dynamicConfigFile is not rewritten', async () => {
  const disk = new MemoryDisk()
  await new DynamicConfig({ disk }, { file: '/c/zoo.cfg' }).rewrite(ensemble(3))
  expect(disk.files.size).toBe(0)
})

test('after two quick reconfigurations, zoo.cfg points to the second dynamic file', async () => {
  const disk = new MemoryDisk()
  disk.files.set('/c/zoo.cfg', Buffer.from(STATIC))
  const config = new DynamicConfig({ disk }, FILES)
  await Promise.all([7, 8].map(version => config.rewrite({ ...ensemble(3), version })))
  expect(String(disk.files.get('/c/zoo.cfg'))).toBe(STATIC.replace('old', 'zoo.cfg.dynamic.8'))
})

test.each([
  { file: '/größe/zoo.cfg', dynamicConfigFile: '/größe/old' },
  { file: 'zoo.cfg', dynamicConfigFile: '/c/old' },
])(
  'after a reconfiguration, the next start finds the new dynamic file and the same dataDir: %j',
  async files => {
    const disk = new MemoryDisk()
    const text = STATIC.replace('/data', '/daten/ä').replace('/c/old', files.dynamicConfigFile)
    disk.files.set(files.file, Buffer.from(text))
    disk.files.set('/daten/ä/myid', Buffer.from('1'))
    await new DynamicConfig({ disk }, files).rewrite({ ...ensemble(3), version: 7 })
    expect(await readZooCfg(disk, files.file, { isCopy: true })).toMatchObject({
      dataDir: '/daten/ä',
      dynamicConfigFile: files.dynamicConfigFile.replace('old', 'zoo.cfg.dynamic.7'),
    })
  },
)
