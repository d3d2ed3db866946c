import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname } from 'node:path'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'
import { readZooCfg } from './read-zoo-cfg.ts'

const { disk } = createNodeRuntime()
const asJava = text => Buffer.from(text).toString('latin1')
const snapshotIn = name => `${name}/version-2/snapshot.0`
const logIn = name => `${name}/version-2/log.1`

/** `@` in `lines` stands for a new folder, which has the `files`. `a -> b` is a symbolic link. */
async function read(lines, files, encoding = 'utf8') {
  const root = mkdtempSync(`${tmpdir()}/data-paths-`)
  onTestFinished(() => rmSync(root, { recursive: true }))
  for (const file of files) {
    mkdirSync(dirname(`${root}/${file}`), { recursive: true })
    const [name, target] = file.split(' -> ')
    if (target) symlinkSync(target, `${root}/${name}`)
    else writeFileSync(`${root}/${name}`, '')
  }
  const text = `${lines.replaceAll('@', root)}\nclientPort=2181\nclientPortAddress=::1\n`
  writeFileSync(`${root}/zoo.cfg`, text, encoding)
  const { dataDir, dataLogDir, warnings } = await readZooCfg(disk, `${root}/zoo.cfg`)
  const [data, log] = [dataDir, dataLogDir].map(path => path.slice(root.length + 1))
  return { data, log, warnings: warnings.join('\n').replaceAll(root, '@') }
}

test.each([
  ["ZooKeeper's data", 'größe', [snapshotIn(asJava('größe')), 'größe/myid'], asJava('größe')],
  ['the data of Baton 0.12', 'größe', [snapshotIn('größe'), `${asJava('größe')}/x`], 'größe'],
  ['a path that ends in the byte 0xa0', 'città', [snapshotIn(asJava('città'))], asJava('città')],
  ['a path that ends in a wide space', 'a\u3000', [logIn(asJava('a\u3000'))], asJava('a\u3000')],
  ['a directory with both names', 'ö', [snapshotIn('ö'), `${asJava('ö')} -> ö`], asJava('ö')],
  ['the directory with myid', '数据', ['数据/myid', `${asJava('数据')}/x`], '数据'],
  ['a directory below one that exists', 'josé/a/b', ['josé/x'], 'josé/a/b'],
  ["ZooKeeper's directory if there is none", 'größe', [], asJava('größe')],
])('a server opens %s', async (_, written, files, expected) => {
  expect(await read(`dataDir=@/${written}`, files)).toMatchObject({ data: expected, log: expected })
})

test.each([
  ['ZooKeeper', 'a\x96b'],
  ['Baton 0.12', 'a–b'],
])('a path with the byte 0x96 leads to the data of %s', async (_, name) => {
  expect((await read('dataDir=@/a\x96b', [snapshotIn(name)], 'latin1')).data).toBe(name)
})

test.each([
  ['dataDir=@/data\ndataLogDir=@/log #日志', asJava('log #日志')],
  ['\ufeffdataLogDir=@/log\ndataDir=@/data', 'data'],
])('a server finds the logs where ZooKeeper has written them (%#)', async (lines, log) => {
  expect(await read(lines, [snapshotIn('data'), logIn(log)])).toMatchObject({ data: 'data', log })
})

test.each(['città', asJava('città')])(
  'the advised line names %s too, without a warning',
  async name => {
    const files = [snapshotIn(name)]
    const [, line] = /Write (.*), which/.exec((await read('dataDir=@/città', files)).warnings)
    expect(await read(line, files)).toMatchObject({ data: name, warnings: '' })
  },
)

test.each([
  [['größe', asJava('größe')], /both ".*\/grÃ.*" and ".*\/größe" have data/],
  [['gr????e'], /\/gr.*e" has no data, but ZooKeeper may have created ".*\/gr\?\?\?\?e"/],
])('a server refuses to guess, and names both directories (%#)', async (names, message) => {
  await expect(read('dataDir=@/größe', names.map(snapshotIn))).rejects.toThrow(message)
})
