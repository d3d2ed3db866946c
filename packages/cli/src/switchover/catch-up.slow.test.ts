import { afterAll, beforeAll, expect, test } from 'vitest'
import { startServer } from '../../test/running-server.ts'
import { startScriptedSite } from '../../test/switchover/scripted-site.ts'

let server
beforeAll(async () => {
  server = await startServer()
})
afterAll(() => server.stop())

const TERMINAL = { columns: () => 1000 }
const SAFE_MODE = 'Safe mode is ON. It was turned on manually.'

/** nn2 loads 200,000 edits a second. `onWait` runs when the command announces its wait. */
async function startLaggingSite(behindTxns = 600_000) {
  const site = await startScriptedSite(server.address)
  const { nn1, nn2 } = site.web
  const JournalTransactionInfo = `{"LastAppliedOrWrittenTxId":"${7 + behindTxns}"}`
  Object.assign(nn1.attributes, { JournalTransactionInfo })
  Object.assign(nn2.attributes, { NumEditLogLoadedAvgCount: 200_000, EditLogTailTimeAvgTime: 1000 })
  const load = () => void Object.assign(nn2.attributes, { JournalTransactionInfo })
  const switchover = async (flags, io = {}, onWait = load) => {
    let told = ''
    const stderr = text => {
      told += text
      if (text.startsWith('Waiting until')) onWait()
    }
    const { rc, stdout } = await site.baton(['switchover', ...flags], 'alice', { ...io, stderr })
    return { rc, text: told + stdout, state: site.nn2.state }
  }
  return { ...site, load, switchover }
}

const ended = (rc, state, pattern) => ({ rc, state, text: expect.stringMatching(pattern) })

test.each([
  ['a script', [], false, {}],
  ['a terminal', [], true, TERMINAL],
  ['a terminal', ['--no-catch-up'], false, TERMINAL],
  ['a terminal', ['--json'], false, TERMINAL],
  ['a script', ['--catch-up', '--allow-fencing'], false, {}],
])('whether a switchover in %s with %j waits: %s', async (_, flags, waits, io) => {
  const { rc, state, text } = await (await startLaggingSite()).switchover(flags, io)
  expect([rc, state, text.includes('Waiting until')], text).toEqual([0, 'active', waits])
})

test.each([
  [10, 500_000, [], true],
  [10, 1_000_000, [], false],
  [59, 500_000, [], false],
  [59, 1_000_000, ['--catch-up'], true],
])(
  'whether a terminal waits %i minutes and %i edits after a checkpoint, with %j: %s',
  async (minutes, txns, flags, waits) => {
    const { switchover, web } = await startLaggingSite()
    Object.assign(web.nn2.attributes, {
      LastCheckpointTime: Date.now() - minutes * 60_000,
      TransactionsSinceLastCheckpoint: txns,
    })
    expect(await switchover(flags, TERMINAL)).toEqual(
      ended(0, 'active', waits ? /has caught up/ : /Not waiting.*checkpoint is due/),
    )
  },
)

test('a lag that the target loads in under two seconds causes no wait', async () => {
  const { switchover } = await startLaggingSite(300_000)
  expect(await switchover(['--catch-up'])).toEqual(
    ended(0, 'active', /^(?![^]*Waiting until)[^]*1\.5 s to load 300000 edits/),
  )
})

test('the refusal of a large lag names the flag, with which the switchover works', async () => {
  const { switchover } = await startLaggingSite(2_000_000)
  expect(await switchover([])).toEqual(ended(1, 'standby', /baton switchover .*nn2 --catch-up/))
  expect(await switchover(['--catch-up', '--dry-run'])).toEqual(
    ended(0, 'standby', /after a wait of about 2 min 10 s/),
  )
  expect(await switchover(['nn2', '--catch-up'])).toEqual(
    ended(0, 'active', /about 2 min 10 s.*lacks 2000000 edits[^]*has caught up/),
  )
})

test.each([
  ['3.5.0', false, 'dfs.ha.tail-edits.in-progress to true and dfs.ha.tail-edits.period to 100ms'],
  ['3.4.3', true, 'dfs.ha.tail-edits.in-progress to true and dfs.ha.tail-edits.period to 100ms'],
  [
    '3.4.3',
    false,
    'dfs.ha.tail-edits.in-progress to false, dfs.ha.log-roll.period to 10 and dfs.ha.tail-edits.period to 2',
  ],
])(
  'if the oldest NameNode has Hadoop %s, and in-progress tailing is %s, the advice sets %s',
  async (version, isOn, keys) => {
    const { baton, web } = await startLaggingSite()
    web.nn1.attributes.Version = `${version}, r1`
    web.nn2.attributes.Version = '3.5.0, r1'
    const { stdout } = await baton([
      '-D',
      `dfs.ha.tail-edits.in-progress=${isOn}`,
      'status',
      '--json',
    ])
    expect(stdout).toContain(`set ${keys} for`)
    expect(stdout).toContain('read the risks')
  },
)

test('a large lag is still refused if the target rolls no segments', async () => {
  const { switchover, web } = await startLaggingSite(2_000_000)
  web.nn2.keys['dfs.ha.log-roll.period'] = '-1'
  expect(await switchover(['--catch-up'])).toEqual(
    ended(1, 'standby', /Not waiting.*no new segments/),
  )
})

test('the checks are repeated after the wait', async () => {
  const { switchover, web, load } = await startLaggingSite()
  const save = () => {
    web.nn1.attributes.NameJournalStatus = '[{"stream":"not currently writing"}]'
    load()
  }
  expect(await switchover(['--catch-up'], {}, save)).toEqual(ended(1, 'standby', /saving/))
})

test('Ctrl-C during the wait changes nothing', async () => {
  const { switchover } = await startLaggingSite()
  const handlers = new Set()
  const onSignal = (_, run) => {
    handlers.add(run)
    return () => handlers.delete(run)
  }
  const interrupt = () => handlers.forEach(run => run('SIGINT'))
  expect(await switchover(['--catch-up'], { onSignal }, interrupt)).toEqual(
    ended(130, 'standby', /nothing was changed/),
  )
})

test("at the limit from the running standby's periods, the switchover says why and continues", async () => {
  const { switchover, web } = await startLaggingSite(400_000)
  Object.assign(web.nn2.keys, {
    'dfs.ha.log-roll.period': '0',
    'dfs.ha.tail-edits.period': '100MS',
  })
  expect(await switchover(['--catch-up'], {}, () => {})).toEqual(
    ended(0, 'active', /at most 4\.2 s[^]*still lacks 400000 edits.*checkpoint/),
  )
})

test('an active NameNode that fails to serve ends a wait, and prevents the next one', async () => {
  const { switchover, web } = await startLaggingSite()
  const fail = () => void (web.nn1.attributes.Safemode = SAFE_MODE)
  expect(await switchover(['--catch-up'], {}, fail)).toEqual(
    ended(1, 'standby', /The wait ends.*nn1 fails to serve/),
  )
  expect(await switchover(['--catch-up', '--force'])).toEqual(
    ended(0, 'active', /Not waiting.*nn1 fails to serve/),
  )
})

test('a change of roles during the wait is not followed by another', async () => {
  const { switchover, nn1, nn2, load } = await startLaggingSite()
  const failOver = () => {
    nn1.state = 'standby'
    nn2.state = 'active'
    load()
  }
  expect(await switchover(['--catch-up'], {}, failOver)).toEqual(
    ended(1, 'active', /nn2 has become active during the wait/),
  )
  expect(nn2.calls).not.toContain('nn2 gracefulFailover')
})
