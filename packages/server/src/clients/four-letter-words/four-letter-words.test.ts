import { CreateMode, OpCode } from '@baton/jute'
import { expect, test } from 'vitest'
import { READ_ONLY_ROLE } from '../../core/requests/serving-role.ts'
import {
  createBody,
  createRecord,
  readBody,
  withServing,
} from '../../../test/support/serving-world.ts'

/** Returns ZooKeeper 3.9.5's answer to `srvr` on a new server, without the version line. */
function summary(mode: string, zxid: string, received: number, more = ''): string {
  return `Latency min/avg/max: 0/0.0/0
Received: ${received}
Sent: 0
Connections: 1
Outstanding: 0
Zxid: ${zxid}
Mode: ${mode}
Node count: 5
${more}`
}

function withoutVersion(text: string): string {
  expect(text).toMatch(/^Zookeeper version: 3\.9\.5/)
  return text.slice(text.indexOf('\n') + 1)
}

test('a server that is neither leader nor follower reports that it is not serving', () =>
  withServing(async world => {
    const text = 'This ZooKeeper instance is not currently serving requests\n'
    for (const word of ['srvr', 'stat', 'mntr', 'conf']) expect(await world.word(word)).toBe(text)
    expect(await world.word('isro')).toBe('null')
    expect(await world.word('ruok')).toBe('imok')
    world.follow()
    world.server.suspend('the leader is gone')
    expect(await world.word('srvr')).toBe(text)
  }))

test('a follower reports its mode in srvr, isro and mntr', () =>
  withServing(async world => {
    world.follow()
    expect(withoutVersion(await world.word('srvr'))).toBe(summary('follower', '0x0', 0))
    expect(await world.word('isro')).toBe('rw')
    const mntr = await world.word('mntr')
    expect(mntr).toContain('zk_server_state\tfollower\nzk_peer_state\tfollowing - broadcast\n')
    expect(mntr).toContain('zk_quorum_size\t3\n')
    expect(mntr).not.toContain('zk_learners')
  }))

test('a read-only server reports its mode in srvr, isro and mntr', () =>
  withServing(async world => {
    world.server.serve(READ_ONLY_ROLE)
    const line = 'READ-ONLY mode; serving only read-only clients\n'
    expect(withoutVersion(await world.word('srvr'))).toBe(line + summary('read-only', '0x0', 0))
    expect(await world.word('isro')).toBe('ro')
    const mntr = await world.word('mntr')
    expect(mntr).toContain('zk_server_state\tread-only\n')
    expect(mntr).not.toContain('zk_peer_state')
  }))

test('a leader reports its proposal sizes and its number of learners in the answers to four-letter words', () =>
  withServing(async world => {
    const leader = world.lead(2 ** 32, request => {
      world.server.metrics.onProposal(48)
      world.commit(request)
    })
    const sizes = 'Proposal sizes last/min/max: -1/-1/-1\n'
    expect(withoutVersion(await world.word('srvr'))).toBe(summary('leader', '0x0', 0, sizes))
    world.server.metrics.onProposal(106)
    leader.submitRemote({
      learner: {},
      sessionId: 0n,
      cxid: 1,
      type: OpCode.create,
      body: createBody('/a'),
      ids: [],
    })
    expect(await world.word('srvr')).toContain('Proposal sizes last/min/max: 48/48/106\n')
    const mntr = await world.word('mntr')
    expect(mntr).toContain(
      'zk_peer_state\tleading - broadcast\nzk_quorum_size\t3\nzk_learners\t2\n',
    )
    expect(mntr).toContain('zk_synced_followers\t1\nzk_synced_non_voting_followers\t0\n')
    expect(mntr).toContain('zk_synced_observers\t1\nzk_pending_syncs\t0\nzk_leader_uptime\t')
    expect(mntr).toContain('zk_last_proposal_size\t48\nzk_max_proposal_size\t106\n')
  }))

test('a leader with leaderServes=no refuses clients and reports that it is not serving', () =>
  withServing(
    async world => {
      world.follow({ auto: true })
      const client = await world.session()
      world.server.suspend('this one is to lead')
      const leader = world.lead(5 * 2 ** 32, request => world.commit(request))
      await client.whenClosed()
      expect((await world.session()).wasAnswered).toBe(false)
      expect(await world.word('srvr')).toMatch(
        /not currently serving requests\nRole: leader\nserverId=\d+\nmembership: \nserver\.1=/,
      )
      const asked = { learner: {}, cxid: 1, type: OpCode.create, ids: [] }
      const { sessionId } = client
      leader.submitRemote({ ...asked, sessionId, body: createBody('/a') })
      expect(world.server.tree.get('/a')).toBeDefined()
      world.server.suspend('it lost its quorum')
      world.lastZxid = 5 * 2 ** 32
      world.follow({ auto: true })
      expect((await world.session()).wasAnswered).toBe(true)
    },
    { config: 'leaderServes=no' },
  ))

test('the answer to the four-letter word conf ends with the settings and the membership of the ensemble', () =>
  withServing(async world => {
    world.follow()
    const conf = await world.word('conf')
    expect(conf.slice(conf.indexOf('serverId'))).toBe(`serverId=1
initLimit=10
syncLimit=5
electionAlg=3
electionPort=3888
quorumPort=2888
peerType=0
membership: 
server.1=server:2888:3888:participant;server:2181
server.2=b:2888:3888:participant;b:2181
server.3=c:2888:3888:participant;c:2181
version=0`)
  }))

test('cons, wchs and dump list connections, watches and sessions, and crst resets the counts', () =>
  withServing(async world => {
    world.follow({ auto: true })
    const client = await world.session()
    await client.call(OpCode.create, createBody('/e', CreateMode.ephemeral))
    await client.call(OpCode.getData, readBody('/e', true))
    await client.call(OpCode.getChildren, readBody('/', true))
    const id = `0x${client.sessionId.toString(16)}`
    const [own, asking] = (await world.word('cons')).split('\n')
    expect(own).toMatch(
      new RegExp(
        `^ /10.0.0.2:\\d+\\[1\\]\\(queued=0,recved=4,sent=4,sid=${id},lop=GETC,est=\\d+,to=10000,` +
          'lcxid=0x3,lzxid=0x\\w+,lresp=\\d+,llat=0,minlat=0,avglat=\\d+,maxlat=\\d+\\)$',
      ),
    )
    expect(asking).toMatch(/^ \/10.0.0.2:\d+\[0\]\(queued=0,recved=1,sent=0\)$/)
    const wchs = '1 connections watching 1 paths\nTotal watches:1\n'
    expect(await world.word('wchs')).toBe(wchs)
    const dump = await world.word('dump')
    expect(dump).toMatch(
      new RegExp(
        `^SessionTracker dump:\nGlobal Sessions\\(1\\):\n${id}\t10000ms\nephemeral nodes dump:\n` +
          `Sessions with Ephemerals \\(1\\):\n${id}:\n\t/e\nConnections dump:\nConnections Sets \\(2\\)/\\(2\\):\n`,
      ),
    )
    expect(dump).toMatch(/^1 expire at \w{3} \w{3} \d\d \d\d:\d\d:\d\d UTC \d{4}:$/m)
    expect(dump).toContain(` sessionId: ${id}\n`)
    expect(await world.word('crst')).toBe('Connection stats reset.\n')
    expect(await world.word('cons')).toContain(`(queued=0,recved=0,sent=0,sid=${id},lop=NA,`)
  }))

test('the four-letter words wchp, wchc, hash, dirs and those for the trace mask answer in the format of ZooKeeper', () =>
  withServing(async world => {
    world.follow({ auto: true })
    const client = await world.session()
    await client.call(OpCode.create, createBody('/a'))
    for (const path of ['/a', '/']) await client.call(OpCode.getData, readBody(path, true))
    const id = `0x${client.sessionId.toString(16)}`
    expect(await world.word('wchc')).toBe(`${id}\n\t/a\n\t/\n\n`)
    expect(await world.word('wchp')).toBe(`/a\n\t${id}\n/\n\t${id}\n\n`)
    const { lastProcessedZxid, digest } = world.server.tree
    const hash = `${lastProcessedZxid.toString(16)}: ${BigInt.asIntN(64, digest.toBigInt())}\n`
    expect(await world.word('hash')).toBe(hash)
    expect(await world.word('dirs')).toBe('datadir_size: 0\nlogdir_size: 0\n')
    expect(await world.word('gtmk')).toBe('306')
    expect(await world.word(`stmk${'\0'.repeat(7)}\x05`)).toBe('5')
    expect(await world.word('gtmk')).toBe('5')
  }))

test('stmk is refused without waiting for its argument if it is not in the whitelist', () =>
  withServing(
    async world => {
      expect(await world.word('stmk')).toMatch(/^stmk is not executed because/)
    },
    { config: '4lw.commands.whitelist=srvr\n' },
  ))

test('srst resets the server statistics', () =>
  withServing(async world => {
    world.follow({ auto: true })
    const client = await world.session()
    for (let n = 0; n < 20; n++) await client.call(OpCode.getData, readBody('/'))
    expect(await world.word('srvr')).toMatch(/^Received: 2\d$/m)
    expect(await world.word('srst')).toBe('Server stats reset.\n')
    expect(await world.word('srvr')).toMatch(/^Received: 0$/m)
  }))

test('mntr counts local and global sessions separately', () =>
  withServing(
    async world => {
      world.follow({ auto: true })
      await world.session()
      world.elsewhere(OpCode.createSession, { timeOut: 8000 }, 5n)
      world.elsewhere(OpCode.create, createRecord('/a'))
      const mntr = await world.word('mntr')
      expect(mntr).toContain('zk_global_sessions\t1\nzk_local_sessions\t1\n')
    },
    { config: 'localSessionsEnabled=true' },
  ))

test('a read that had to wait for an earlier write is counted in mntr only if the read succeeds', () =>
  withServing(async world => {
    const role = world.follow()
    const connecting = world.session()
    await world.sleep(10)
    world.answer(role.submitted[0])
    const client = await connecting
    client.send(OpCode.create, createBody('/app'))
    client.send(OpCode.getData, readBody('/x\nzk_server_state\tleader\n'))
    client.send(OpCode.getData, readBody('/app'))
    await world.sleep(10)
    world.answer(role.submitted[1])
    const lines = (await world.word('mntr')).split('\n')
    expect(lines.filter(line => line.includes('state\tleader'))).toEqual([])
    expect(lines.filter(line => /^zk_cnt_.*read_per_namespace/.test(line))).toEqual([
      'zk_cnt_app_read_per_namespace\t1',
    ])
  }))

test('four-letter words show line breaks and control characters in paths as escapes', () =>
  withServing(async world => {
    world.follow({ auto: true })
    const client = await world.session()
    await client.call(OpCode.exists, readBody('/a\n\t0x1\r\n\x1b[2J', true))
    await client.call(OpCode.create, createBody('/b\u2028c', CreateMode.ephemeral))
    for (const word of ['wchc', 'wchp']) {
      expect(await world.word(word)).toContain('/a\\x0a\\x090x1\\x0d\\x0a\\x1b[2J\n')
    }
    for (const word of ['dump', 'mntr']) expect(await world.word(word)).toContain('b\\u2028c')
  }))
