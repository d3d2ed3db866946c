import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNodeRuntime } from '@baton/runtime/node'
import { ConfigError, parseZooCfg } from '@baton/server'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { InputError } from '@baton/runtime/command-errors'
import { prepareEnsemble, type EnsembleAsked, type LocalServer } from './ensemble-files.ts'

const { disk } = createNodeRuntime()
let directory = ''
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'baton-ensemble-'))
})
afterEach(() => rm(directory, { recursive: true }))

const prepare = (asked: Partial<EnsembleAsked> = {}): Promise<readonly LocalServer[]> =>
  prepareEnsemble(disk, {
    directory,
    votersCount: 3,
    observersCount: 0,
    clientPort: undefined,
    ...asked,
  })

const text = (path: string): Promise<string> => readFile(join(directory, path), 'utf8')

test('each server of a local test ensemble gets a myid file and a zoo.cfg with the default ports on the loopback address', async () => {
  const members = await prepare({ observersCount: 1 })
  expect(members.map(({ id, observer, clientAddress }) => [id, observer, clientAddress])).toEqual([
    [1, false, { host: '127.0.0.1', port: 2181 }],
    [2, false, { host: '127.0.0.1', port: 2182 }],
    [3, false, { host: '127.0.0.1', port: 2183 }],
    [4, true, { host: '127.0.0.1', port: 2184 }],
  ])
  expect(await text('server2/data/myid')).toBe('2\n')
  const config = parseZooCfg(await text('server4/zoo.cfg'), 'zoo.cfg')
  expect(config.dataDir).toBe(`${directory}/server4/data`)
  expect(config.quorum?.verifier.text.split('\n')).toEqual([
    'server.1=127.0.0.1:2888:3888:participant;127.0.0.1:2181',
    'server.2=127.0.0.1:2889:3889:participant;127.0.0.1:2182',
    'server.3=127.0.0.1:2890:3890:participant;127.0.0.1:2183',
    'server.4=127.0.0.1:2891:3891:observer;127.0.0.1:2184',
    'version=0',
  ])
  expect(config.warnings).toEqual([])
})

test('preparing a local ensemble again keeps its existing zoo.cfg files and reuses their ports', async () => {
  await prepare({ clientPort: 5000 })
  const edited = `${await text('server2/zoo.cfg')}snapCount=500\n`
  await writeFile(join(directory, 'server2/zoo.cfg'), edited)
  const members = await prepare()
  expect(members.map(member => member.clientAddress.port)).toEqual([5000, 5001, 5002])
  expect(await text('server2/zoo.cfg')).toBe(edited)
})

test('preparing a local ensemble creates the files that are missing after an interrupted start', async () => {
  await prepare({ clientPort: 5000 })
  await rm(join(directory, 'server3'), { recursive: true })
  expect((await prepare())[2]?.clientAddress.port).toBe(5002)
  expect(await text('server3/data/myid')).toBe('3\n')
})

test('a directory with spaces and backslashes is escaped correctly in zoo.cfg', async () => {
  const [first] = await prepare({ directory: join(directory, 'a \\b') })
  const config = parseZooCfg(await text('a \\b/server1/zoo.cfg'), 'zoo.cfg')
  expect(config.dataDir).toBe(`${first?.directory}/data`)
})

test('a single server is configured as an ensemble of one, not as a standalone server', async () => {
  await prepare({ votersCount: 1 })
  const { quorum } = parseZooCfg(await text('server1/zoo.cfg'), 'zoo.cfg')
  expect(quorum?.verifier.voters.size).toBe(1)
})

test.each([
  [{ votersCount: 5 }, /belongs to an ensemble of 3 servers and 0 observers, but 5 and 0/],
  [{ votersCount: 1 }, /holds server2, server3 of a bigger ensemble than the 1 servers requested/],
  [{ votersCount: 2, observersCount: 1 }, /3 servers and 0 observers, but 2 and 1 were requested/],
  [{ clientPort: 6000 }, /serves clients on 127\.0\.0\.1:2181, but port 6000 was requested/],
])(
  'command-line arguments that do not match the existing files of a local ensemble are refused: %o',
  async (asked, reason) => {
    await prepare()
    const failed = prepare(asked)
    await expect(failed).rejects.toThrow(reason)
    await expect(failed).rejects.toBeInstanceOf(InputError)
  },
)

test('a local ensemble is refused if the user has added an invalid line to a zoo.cfg', async () => {
  await prepare()
  await writeFile(join(directory, 'server1/zoo.cfg'), 'tickTime=fast\n')
  await expect(prepare()).rejects.toBeInstanceOf(ConfigError)
})

test("a local ensemble is refused if a server's myid file contains another server's id", async () => {
  await prepare()
  await writeFile(join(directory, 'server1/data/myid'), '2')
  await expect(prepare()).rejects.toThrow(/server1\/data\/myid says 2, expected 1/)
})

test('a client port is refused if the quorum or election ports derived from it would exceed 65535', async () => {
  await expect(prepare({ clientPort: 64_000 })).rejects.toThrow(/no room for the peer ports/)
})
