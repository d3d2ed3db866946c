import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { freePorts, Teardown, until } from '../../../support/child.ts'
import { loopbackFabric } from '../../../support/ensemble.ts'
import type { Ensemble, Fabric } from '../../../support/ensemble.ts'
import { EnsembleServer } from '../../../support/ensemble-server.ts'
import type { CoordinationKind } from '../../../support/zookeeper.ts'
import { Calm } from './calm.ts'
import { OURS } from './kinds.ts'
import { startLedBy } from './stage.ts'

/*
 * Starts misconfigured or damaged servers next to a healthy ensemble. Each must report what is
 * wrong, and the healthy servers must keep serving. Server 1 is Java's, 2 and 3 are Baton's, and 3
 * leads.
 */
const DAMAGED = 2
const LEADER = 3
const SETTLED_MS = 4_000

const teardown = new Teardown()
let fabric: Fabric
let ensemble: Ensemble

beforeAll(async () => {
  fabric = await loopbackFabric(3)
  ensemble = await startLedBy('jbb', LEADER, teardown, { fabric })
})

afterAll(() => teardown.run())

function lineOf(sid: number): string {
  const { host, quorumPort, electionPort } = fabric.peerAddress(sid, sid)
  return `server.${sid}=${host}:${quorumPort}:${electionPort}:participant`
}

const LINES = ['tickTime=2000', 'initLimit=10', 'syncLimit=5', 'admin.enableServer=false']

/** Creates a further server in its own directory, but does not start it. */
async function serverOutside(
  sid: number,
  list: (ownLine: string) => readonly string[],
  kind: CoordinationKind = OURS,
): Promise<EnsembleServer> {
  const [client = 0, quorum = 0, election = 0] = await freePorts(3)
  const directory = join(ensemble.server(1).directory, `../outside-${client}`)
  const lines = [...LINES, ...list(`server.${sid}=127.0.0.1:${quorum}:${election}:participant`)]
  const place = {
    sid,
    directory,
    lines,
    client: { host: '127.0.0.1', port: client },
    command: (command: readonly string[]) => command,
  }
  return new EnsembleServer(place, kind, { java: {}, teardown })
}

/** Starts the server, and checks that it exits with an error that matches `why`. */
async function endsSaying(server: EnsembleServer, why: RegExp): Promise<void> {
  const child = server.start()
  await until(`server ${server.sid} gives up`, () => child.exitCode !== undefined)
  expect(child.exitCode).not.toBe(0)
  if (OURS === 'baton') {
    expect(child.log).toMatch(why)
    expect(child.log, 'a stack trace is no clear error').not.toMatch(/\.(js|ts):\d+:\d+/)
  }
}

/**
 * Returns a function that waits for a text in the logs of Baton's servers from now on. The tests
 * share three servers, which log each kind of warning only once a minute, so each test must wait
 * for a text of its own.
 */
function listen(): (said: string, also?: readonly EnsembleServer[]) => Promise<void> {
  const before = new Map(ensemble.servers.map(({ child }) => [child, child.log.length]))
  return async (said, also = []) => {
    const ours = [...ensemble.servers, ...also].filter(server => server.kind === 'baton')
    if (ours.length === 0) return
    const isSaid = (): boolean =>
      ours.some(({ child }) => child.log.slice(before.get(child) ?? 0).includes(said))
    await until(`a server of ours says "${said}"`, isSaid)
  }
}

describe('a wrong myid file', () => {
  test.each([
    { what: 'names an unlisted server', text: '9\n' },
    { what: 'contains a word instead of a number', text: 'one\n' },
    { what: 'is empty', text: '' },
    { what: 'is missing', text: undefined },
  ])('the server exits with an error about myid if that file $what', async ({ text }) => {
    const calm = await Calm.of(ensemble)
    const server = await serverOutside(4, own => [lineOf(1), lineOf(2), lineOf(3), own])
    const file = join(server.dataDirectory, 'myid')
    if (text === undefined) rmSync(file)
    else writeFileSync(file, text)
    await endsSaying(server, /myid/)
    await calm.end()
  })
})

describe('a server that is not in the configuration', () => {
  test("a server that is listed only in its own zoo.cfg follows the ensemble's leader without disturbing the three members", async () => {
    const calm = await Calm.of(ensemble)
    const server = await serverOutside(9, own => [lineOf(1), lineOf(2), lineOf(3), own])
    server.start()
    expect(await ensemble.serving([server])).toEqual(['follower'])
    await server.kill()
    await calm.end()
  })

  test.each([
    { kind: OURS, sid: 2 },
    { kind: 'apache', sid: 1 },
  ] as const)(
    'a second server ($kind) with the id of the running server $sid does not disturb the ensemble',
    async ({ kind, sid }) => {
      const calm = await Calm.of(ensemble, ensemble.others(sid))
      const hear = listen()
      const server = await serverOutside(
        sid,
        own => [1, 2, 3].map(n => (n === sid ? own : lineOf(n))),
        kind,
      )
      server.start()
      await sleep(SETTLED_MS)
      await hear(`claims to be server ${sid}, and so does the server at`)
      if (kind === 'baton') await hear(`is connected to another server ${sid} at`, [server])
      await server.kill()
      await ensemble.serving()
      await calm.end()
    },
  )
})

// Nothing listens on the ports used here: the tests' servers get ports from 10000 up.
describe('quorum configurations that disagree', () => {
  test.each([
    {
      what: 'in an address',
      said: 'has server.1=127.0.0.1:9001:9002, here it is',
      list: () => [lineOf(1).replace(/:\d+:\d+:/, ':9001:9002:')],
    },
    {
      what: 'in which servers are voters',
      said: 'lists voters 2, 3 and observers 1; here the list is voters 1, 2, 3 ',
      list: () => [lineOf(1).replace('participant', 'observer')],
    },
    {
      what: 'in the number of servers',
      said: 'lists voters 1, 2, 3, 4, 5; here the list is voters 1, 2, 3 ',
      list: () => [
        'server.4=127.0.0.1:9003:9004:participant',
        'server.5=127.0.0.1:9005:9006:participant',
      ],
    },
  ])(
    'the servers log a peer whose configuration differs $what, and clients are not disturbed',
    async ({ list, said }) => {
      const healthy = [ensemble.server(1), ensemble.server(LEADER)]
      const odd = ensemble.server(DAMAGED)
      const calm = await Calm.of(ensemble, healthy)
      const hear = listen()
      await odd.stop()
      odd.configure(list())
      odd.start()
      await hear(said)
      await calm.end()
      await odd.kill()
      odd.configure([])
      odd.start()
      await ensemble.serving()
    },
  )
})

describe('epoch files', () => {
  test.each([
    { file: 'currentEpoch', text: 'rubbish' },
    { file: 'currentEpoch', text: '' },
    { file: 'currentEpoch', text: '-7' },
    { file: 'acceptedEpoch', text: '0' },
    { file: 'acceptedEpoch', text: '\u0000\u0000\u0000' },
  ])(
    'the server exits with an error about the file $file if it contains "$text"',
    async ({ file, text }) => {
      const healthy = [ensemble.server(1), ensemble.server(LEADER)]
      const damaged = ensemble.server(DAMAGED)
      const calm = await Calm.of(ensemble, healthy)
      await damaged.stop()
      const path = join(damaged.dataDirectory, 'version-2', file)
      const before = readFileSync(path)
      writeFileSync(path, text)
      await endsSaying(damaged, new RegExp(file))
      writeFileSync(path, before)
      damaged.start()
      expect(await ensemble.serving([damaged])).toEqual(['follower'])
      await calm.end()
    },
  )
})
