import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { NodeDisk } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'
import { fill, install, log, open } from '../../test/storage/store.ts'
import { TxnMaker } from '../../test/tree/txn-maker.ts'
import { keepAside } from './files/keep-aside.ts'

test("a start, a purge, a truncation and a leader's snapshot leave the operator's files alone", async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'baton-foreign-'))
  onTestFinished(() => rmSync(dataDir, { recursive: true }))
  const at = name => join(dataDir, 'version-2', name)
  const foreign = ['log.1.gz', 'log.100.bak', 'snapshot.0.bak', 'aside.log.1', 'aside.old/log.1']
  const temporary = ['aside.snapshot.7', 'aside.whole.7', 'aside.currentEpoch.next']
  mkdirSync(at('aside.old'), { recursive: true })
  mkdirSync(at('lost+found'))
  for (const name of [...foreign, ...temporary]) writeFileSync(at(name), name)

  const disk = new NodeDisk()
  const directories = { dataDir, dataLogDir: dataDir }
  const { store, tree, sessions } = await open(disk, directories)
  const maker = new TxnMaker(tree)
  for (const from of [0, 4, 8]) {
    if (from > 0) await store.takeSnapshot(tree, sessions)
    fill(maker, 4)
    await log(store, maker.made.slice(from))
  }
  expect(await store.purge(1)).toContain(at('log.1'))
  await store.truncate(10)
  const [kept] = await keepAside(disk, { ...directories, lastZxid: 10 })
  expect(await disk.list(`${kept}/version-2`)).toContain('log.9')
  await install(store, { tree }, 12)
  await store.close()

  expect(foreign.map(name => readFileSync(at(name), 'utf8'))).toEqual(foreign)
  expect(temporary.filter(name => existsSync(at(name)))).toEqual([])
})
