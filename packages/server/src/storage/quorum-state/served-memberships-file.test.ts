import { expect, test } from 'vitest'
import { MemoryDisk } from '../../../test/storage/memory-disk.ts'
import { DIRECTORY } from '../../../test/storage/store.ts'
import { ensemble } from '../../../test/zab/packets.ts'
import { ServedMembershipsFile } from './served-memberships-file.ts'

const PATH = `${DIRECTORY}/lastServers`

test('without the file lastServers, a server knows no earlier quorum configuration', async () => {
  const { content } = await ServedMembershipsFile.open(new MemoryDisk(), '/data')
  expect(content).toEqual({ epoch: 0, memberships: [] })
})

test('quorum configurations that were saved in lastServers are read back after reopening', async () => {
  const disk = new MemoryDisk()
  const file = await ServedMembershipsFile.open(disk, '/data')
  await file.save({ epoch: 7, memberships: [ensemble(3), ensemble(5, 1)] })
  const { epoch, memberships } = (await ServedMembershipsFile.open(disk, '/data')).content
  expect(epoch).toBe(7)
  expect(memberships.map(({ text }) => text)).toEqual([ensemble(3).text, ensemble(5, 1).text])
})

test.each(['', 'epoch=7\n', 'epoch=7\nserver.1', 'server.1=a:1:2\nversion=0'])(
  'a damaged lastServers file (%j) is refused with advice for the operator',
  async text => {
    const disk = new MemoryDisk()
    disk.files.set(PATH, Buffer.from(text))
    await expect(ServedMembershipsFile.open(disk, '/data')).rejects.toThrow(
      /lastServers: .*remove this file$/,
    )
  },
)

test('a standalone server deletes the file lastServers', async () => {
  const disk = new MemoryDisk()
  await ServedMembershipsFile.forget(disk, '/data')
  await (
    await ServedMembershipsFile.open(disk, '/data')
  ).save({ epoch: 7, memberships: [ensemble(3)] })
  await ServedMembershipsFile.forget(disk, '/data')
  expect((await ServedMembershipsFile.open(disk, '/data')).content).toEqual({
    epoch: 0,
    memberships: [],
  })
})
