/** The keeper's rules, one input at a time. `lease-keeper.slow.test.ts` runs it in a cluster. */
import { describe, expect, test } from 'vitest'
import { DrivenKeeper, IDENTITY, OWN_ZXID } from '../../../test/support/driven-keeper.ts'

const OWN = { outcome: 'confirmed', breadcrumbZxid: OWN_ZXID, isOwnCrumb: false }
const FOREIGN = { ...OWN, breadcrumbZxid: OWN_ZXID + 1 }
const REPLACED = { outcome: 'replaced', successorId: 'nn2' }
const NO_ACCESS = { cause: 'no access', remedy: 'Allow it' }
const REFUSED = { outcome: 'refused', problem: NO_ACCESS }
const UNKNOWN = { outcome: 'unknown' }
const RECORD = { identity: IDENTITY, epochs: [5, 5, null], breadcrumbZxid: OWN_ZXID }

// The lease time is 4 s, and each of these states is reached at the time 0.
const active = leaseMs => new DrivenKeeper(leaseMs).role({ holdsRole: true }).reports('active')
/** The znode that an earlier run may have left is deleted. */
const holding = leaseMs => active(leaseMs).written(OWN)
const prepared = () => holding().epochs(5).recorded()
const leased = () => prepared().written(OWN)
const restored = (record = {}, isStopped = false) =>
  new DrivenKeeper().restores({ ...RECORD, ...record }, isStopped)
const lockless = () => leased().role({ holdsRole: false })
/** The NameNode was frozen at 3.5 s, and has no write in flight. */
const frozen = (keeper = lockless()) => keeper.until(3500).isIdle()

describe('the watchdog', () => {
  const duty = (keeper, lockedUntilMs = -Infinity) => keeper.core.keeper.watchdogDuty(lockedUntilMs)

  test('its deadline is the end of the lease or of the lock, whichever comes later', () => {
    expect(duty(leased())).toEqual({
      identity: IDENTITY,
      dueMs: 4000,
      leaseEndMs: 4000,
      wasActive: true,
    })
    expect(duty(leased(), 9000).dueMs).toBe(9000)
    expect(duty(leased().until(1000).epochs(5), 2000).dueMs).toBe(5000)
  })

  test('it may not spare a standby that an earlier run may have asked to become active', () => {
    expect(duty(restored()).wasActive).toBe(false)
  })

  test.each([
    ['no lease is offered', holding],
    ['the NameNode is frozen', frozen],
    ['the NameNode is a standby', () => leased().reports('standby')],
  ])('it has no duty while %s', (_, reach) => {
    expect(duty(reach())).toBeUndefined()
  })

  test('the keeper holds its freeze, and ends it after a new confirmation', () => {
    const keeper = leased().stalls(10_000).watchdogFreezes().signalled('stop', 'stopped').isIdle()
    expect(keeper.last('frozen').event.cause).toMatch(/^the watchdog froze it/)
    expect([keeper.fate, keeper.epochs(5).fate]).toEqual(['frozen', 'running'])
  })

  test.each([
    [undefined, 'killed'],
    [10_000, 'killed'],
    [10_001, 'frozen'],
  ])('after 30 s, a write that can have waited since %s ms leaves it %s', (connectedMs, fate) => {
    const keeper = leased().stalls(30_000).watchdogFreezes({ connectedMs })
    expect(keeper.hasUnsyncedEdits().epochs(5).fate).toBe(fate)
  })

  test.each([
    [undefined, 'killed'],
    [29_000, 'frozen'],
  ])(
    'a restart dates a freeze from the last sign of life, unless the lease file has its time: %s leaves it %s',
    (frozenInWriteAt, fate) => {
      const keeper = new DrivenKeeper().stalls(30_000)
      keeper.restores({ ...RECORD, frozenInWriteAt }, true, { aliveAtMs: 5000 })
      expect(keeper.hasUnsyncedEdits().epochs(5).fate).toBe(fate)
    },
  )

  test('an overdue write proves nothing while a successor may have sent the NameNode to standby', () => {
    const overdue = () =>
      new DrivenKeeper().stalls(30_000).restores(RECORD, true, { aliveAtMs: 0 }).hasUnsyncedEdits()
    const replaced = () => overdue().epochs(6).until(35_000)
    expect(replaced().fate).toBe('frozen')
    expect(replaced().written({ ...REPLACED, stepDownZxid: OWN_ZXID + 1 }).fate).toBe('running')
    expect(replaced().written({ ...UNKNOWN, stepDownZxid: 0 }).fate).toBe('killed')
    // On a host that is cut off, no epochs arrive.
    expect(overdue().until(33_000).fate).toBe('killed')
  })

  test.each([
    ['is silent', UNKNOWN],
    ['refuses', REFUSED],
    ['has a breadcrumb that another controller has written back', FOREIGN],
  ])('the wait for the record of a step-down ends if ZooKeeper %s', (_, result) => {
    const keeper = leased().stalls(30_000).watchdogFreezes({ connectedMs: 0 }).hasUnsyncedEdits()
    const fateAt = endMs => {
      for (let atMs = endMs - 25_000; atMs <= endMs && keeper.fate === 'frozen'; atMs += 1000)
        keeper.until(atMs).epochs(6).written(result)
      return keeper.fate
    }
    expect([fateAt(55_000), fateAt(80_000)]).toEqual(['frozen', 'killed'])
  })

  test('a freeze that has crossed the end of the lease is undone, but not that of an earlier process', () => {
    expect(new DrivenKeeper().watchdogFreezes().times('continue')).toEqual([0])
    const identity = { ...IDENTITY, pid: 6 }
    expect(leased().forget().watchdogFreezes({ identity }).done).toEqual([])
  })
})

describe('offering the lease', () => {
  test('the lease is offered only after the lease file names the process and the epochs', () => {
    const keeper = holding().epochs(5).until(900)
    expect(keeper.last('recordLease').record).toEqual({ ...RECORD, leaseMs: 4000 })
    expect(keeper.times('offer')).toEqual([])
    expect(keeper.recorded().times('offer')).toEqual([900])
    expect(keeper.written(OWN).report).toEqual({ problem: '', isFrozen: false })
    expect(keeper.last('kept').event).toEqual({ kind: 'leaseChanged', what: 'kept' })
  })

  test('a lease that is not offered never runs out', () => {
    const keeper = holding().recorded().until(9000)
    expect([keeper.hasRunOut, keeper.times('stop'), keeper.times('call')]).toEqual([false, [], []])
    expect(keeper.epochs(5).recorded().frozenMs()).toBe(12_500)
  })

  test.each([
    ['the lease file', () => holding().epochs(5).recorded(NO_ACCESS)],
    ['the znode', () => prepared().written(REFUSED)],
  ])('if %s cannot be written, the keeper says so, and starts again after 5 s', (_, fail) => {
    const keeper = fail().forget().until(5000)
    expect(keeper.report).toMatchObject({ problem: 'no access. Allow it', failure: NO_ACCESS })
    expect(keeper.times('askEpochs')).toEqual([5000])
    expect(keeper.epochs(5).times('recordLease')).toEqual([5000])
    expect(keeper.recorded().times('offer')).toEqual([5000])
  })

  test('a refused renewal is reported once, and the earlier lease is still kept', () => {
    const keeper = leased().forget().until(1500).written(REFUSED).until(2500).written(REFUSED)
    keeper.until(3500).written(UNKNOWN)
    expect([keeper.times('problem'), keeper.times('withdraw')]).toEqual([[1500], []])
    expect(keeper.frozenMs()).toBe(3500)
  })

  test('the lease file is written again only if its content has changed, or its write has failed', () => {
    const keeper = leased().forget().until(1000).epochs(5).until(2000).epochs(6).written(OWN)
    keeper.recorded(NO_ACCESS).until(3000).recorded(NO_ACCESS).until(4000).recorded()
    keeper.until(5100).written({ ...FOREIGN, isOwnCrumb: true })
    expect(keeper.times('recordLease')).toEqual([2000, 3000, 4000, 5100])
    expect(keeper.times('warn')).toEqual([2000])
    expect(keeper.last('recordLease').record).toMatchObject({
      epochs: [6, 6, null],
      breadcrumbZxid: 11,
    })
  })

  test("with the lease turned off, an earlier run's znode is deleted once the NameNode is active", () => {
    expect(new DrivenKeeper(0).reports('standby').done).toEqual([])
    expect(active(0).written(OWN).until(60_000).done).toEqual(['withdraw'])
    expect(active(0).written(REPLACED).until(60_000).done).toEqual(['withdraw'])
    expect(active(0).written(REFUSED).done).toEqual(['withdraw', 'warn'])
  })
})

describe("an activation's breadcrumb", () => {
  const WITH_LEASE = 'writeBreadcrumbAndLease'
  const unknown = isSearching => new DrivenKeeper().finds({ identity: null, isSearching })

  test('it waits for the lease file, and is written together with the lease', () => {
    const keeper = new DrivenKeeper().wins().until(100).epochs(5).until(200).recorded()
    expect([keeper.times(WITH_LEASE), keeper.times('offer')]).toEqual([[200], []])
    expect(keeper.frozenMs()).toBe(3700)
  })

  test('it waits for new epochs if a lease is already kept', () => {
    const keeper = leased().until(300).forget().wins().until(400).epochs(5)
    expect([keeper.times('askEpochs'), keeper.times(WITH_LEASE)]).toEqual([[300], [400]])
  })

  test.each([
    [1000, 'the JournalNodes are silent', () => new DrivenKeeper().wins()],
    [1000, 'the search for the process goes on', () => unknown(true).wins()],
    [0, 'the process was not found', () => unknown(false).wins()],
    [0, 'the lease is off', () => new DrivenKeeper(0).finds({ isSearching: true }).wins()],
    [0, 'the lease file fails', () => new DrivenKeeper().wins().epochs(5).recorded(NO_ACCESS)],
  ])('it is written alone after %i ms if %s', (atMs, _, begin) => {
    expect(begin().until(2000).times('zk')).toEqual([atMs])
  })
})

describe('freezing in time', () => {
  test('without answers, the keeper asks ZooKeeper and the NameNode, and freezes it after 3.5 s', () => {
    const keeper = leased().forget()
    expect(keeper.until(3499).hasRunOut).toBe(false)
    expect([keeper.until(3500).hasRunOut, keeper.times('stop')]).toEqual([true, [3500]])
    expect(keeper.times('askEpochs')).toEqual([1000, 2000, 3000, 3375, 3500])
    expect(keeper.times('offer')).toEqual([1500])
    expect(keeper.times('sampleEdits')).toEqual([2000, 3000, 3375])
  })

  test.each([
    [2000, [0, 500, 1000]],
    [60_000, [0, 1000]],
  ])('a lease of %i ms is probed at %j', (leaseMs, times) => {
    expect(holding(leaseMs).until(1000).times('askEpochs')).toEqual(times)
  })

  test('a confirmation counts from its request, and an older one takes nothing back', () => {
    expect(leased().until(1900).epochs(5).frozenMs()).toBe(4500)
    expect(leased().until(1900).written(OWN).frozenMs()).toBe(5000)
    expect(leased().until(2000).epochs(5).written(OWN).frozenMs()).toBe(5500)
  })

  describe('a new epoch', () => {
    const renew = keeper => keeper.until(1500).epochs(6).written(OWN).until(3000).epochs(6)
    const activated = keeper => keeper.activates().isAnswered({ ok: true })
    const raised = keeper => keeper.until(1000).epochs(6)
    const knowsOwnEpoch = () => activated(lockless()).epochs(5)

    test('it renews the lease only if our own NameNode has raised it', () => {
      const afterActivation = () => raised(activated(lockless().until(1000)))
      expect(renew(raised(leased())).frozenMs()).toBe(6500)
      expect(renew(afterActivation()).frozenMs()).toBe(6500)
      expect(renew(raised(knowsOwnEpoch())).frozenMs()).toBe(5000)
      expect(
        [knowsOwnEpoch(), afterActivation(), raised(knowsOwnEpoch())].map(one => one.isEpochLost),
      ).toEqual([false, false, true])
      expect(holding().isEpochLost).toBe(false)
    })

    test('after a restart it renews the lease, but is not recorded until the role is won', () => {
      const keeper = restored().reports('active').written(OWN).epochs(6).written(OWN)
      keeper.until(3000).epochs(6)
      expect(keeper.isEpochLost).toBe(true)
      expect(keeper.last('recordLease').record.epochs).toEqual(RECORD.epochs)
      expect(keeper.frozenMs()).toBe(6500)
      expect(keeper.role({ holdsRole: true }).last('recordLease').record.epochs).toEqual([
        6,
        6,
        null,
      ])
    })

    test('after a restart it renews nothing while another controller takes over', () => {
      const keeper = restored().reports('active').written(OWN).epochs(6).written(UNKNOWN)
      expect(keeper.until(3000).epochs(6).frozenMs()).toBe(3500)
    })
  })

  describe('an activation without ZooKeeper', () => {
    const winning = () => new DrivenKeeper().reports('standby').role({ stage: 'activating' })
    const offered = () => winning().until(10).epochs(5).recorded().written(OWN)
    const activate = keeper => keeper.activates().until(2000).isAnswered({ ok: true })

    test('the JournalNodes renew the lease if they show the very next epoch', () => {
      const keeper = activate(offered().answers('standby')).epochs(6)
      expect(keeper.last('recordLease').record.epochs).toEqual([6, 6, null])
      expect(keeper.until(3000).epochs(6).frozenMs()).toBe(6500)
    })

    test("a slow NameNode's report of standby counts even if it arrives during the activation", () => {
      const keeper = offered().activates().until(2000).answers('standby').isAnswered({ ok: true })
      expect(keeper.epochs(6).frozenMs()).toBe(5500)
    })

    test.each([
      ['a later epoch', () => activate(offered().answers('standby')).epochs(7)],
      [
        'the next epoch, but the NameNode may have had the last one',
        () => activate(offered()).epochs(6),
      ],
      [
        'the next epoch before the activation has ended',
        () => offered().answers('standby').activates().until(2000).epochs(6),
      ],
    ])('the lease runs out if they show %s', (_, reach) => {
      expect(reach().frozenMs()).toBe(3510)
    })
  })

  test('the epochs are probed as soon as the NameNode has become active', () => {
    const keeper = leased().forget().activates().until(300).isAnswered({ ok: true })
    expect(keeper.times('askEpochs')).toEqual([300])
  })

  test.each([
    ['a short stall', 3500, keeper => keeper.stalls(3000)],
    ['a stall that no successor can have used', 5000, keeper => keeper.stalls(5000)],
    ['a longer stall, if it stays silent', 7001, keeper => keeper.stalls(5001)],
    [
      'a longer stall, if it is active',
      6100,
      keeper => keeper.stalls(6000).until(6100).reports('active'),
    ],
    ['two stalls', 9900, keeper => keeper.stalls(6000).stalls(1900)],
    ['a suspension of 2 s', 2500, keeper => keeper.sleeps(2000)],
    ['a long suspension', 2000, keeper => keeper.sleeps(60_000)],
  ])('after %s, the NameNode is frozen at %i ms', (_, atMs, gap) => {
    expect(gap(leased()).frozenMs()).toBe(atMs)
  })

  test('no answer to a request from before a suspension counts', () => {
    const keeper = leased().until(1500)
    const [probe, write] = [keeper.last('askEpochs'), keeper.last('offer')]
    expect(keeper.sleeps(2000).epochs(5, probe).written(OWN, write).frozenMs()).toBe(2500)
  })

  test('the lease has run out for an input that arrives before the timer', () => {
    const keeper = leased().until(3499)
    keeper.core.context.begin(3500)
    expect(keeper.hasRunOut).toBe(true)
  })

  test.each([
    ['is active', leased, 4000],
    ['has not answered since a restart', restored, 2000],
    ['has said "active" since a restart', () => restored().reports('active'), 1000],
  ])('the controller crashes if it misses the freeze of a NameNode that %s', (_, begin, dueMs) => {
    const { context, keeper, role } = begin().core
    context.begin(dueMs - 1)
    keeper.assertInvariant(role)
    context.begin(dueMs)
    expect(() => keeper.assertInvariant(role)).toThrow('must be frozen')
  })
})

describe('a restarted controller', () => {
  test.each([
    ['is active', 500, keeper => keeper.answers('active')],
    ['is silent', 2000, keeper => keeper],
    ['refuses the login', 3000, keeper => keeper.until(1000).answers(undefined)],
    ['is silent, and the controller stalls', 3500, keeper => keeper.stalls(1500)],
    ['is a standby', undefined, keeper => keeper.answers('standby')],
  ])('if the NameNode %s, it is frozen at %s ms', (_, atMs, then) => {
    expect(then(restored()).frozenMs()).toBe(atMs)
  })

  test('a refused login delays no freeze once the lease has been confirmed', () => {
    expect(restored().epochs(5).until(3000).answers(undefined).frozenMs()).toBe(3500)
  })

  test('an answer from before a stall is requested again, and a current one is not', () => {
    expect(restored().until(100).answers('active').times('call')).toEqual([0])
    const keeper = restored()
    const query = keeper.last('call')
    expect(keeper.stalls(1500).answers('active', query).times('call')).toEqual([0, 1500])
    expect(keeper.until(1600).answers('active').times('call')).toEqual([0, 1500, 1600])
    expect(keeper.frozenMs()).toBe(3500)
  })

  test('its lease counts as run out until it is confirmed', () => {
    expect([restored().hasRunOut, restored().epochs(5).hasRunOut]).toEqual([true, false])
  })

  test("the earlier run's shorter lease time holds until the znode has been written", () => {
    expect(restored({ leaseMs: 2000 }).epochs(5).frozenMs()).toBe(1750)
    const renewed = restored({ leaseMs: 2000 }).written(OWN)
    expect([renewed.frozenMs(), renewed.times('recordLease')]).toEqual([3500, [0]])
  })

  test.each([
    [3, 3],
    [undefined, OWN_ZXID],
  ])('with the breadcrumb %s in the lease file, it takes %i for its own', (stored, own) => {
    const keeper = restored({ breadcrumbZxid: stored })
    expect(keeper.written({ ...OWN, breadcrumbZxid: own }).hasRunOut).toBe(false)
  })

  test('a lease file that is read late does not replace a new lease', () => {
    expect(leased().restores(RECORD, true).frozenMs()).toBe(3500)
  })
})

describe('a frozen NameNode', () => {
  const RECORDED = { ...UNKNOWN, stepDownZxid: OWN_ZXID + 1 }
  const UNRECORDED = { ...UNKNOWN, stepDownZxid: 0 }

  test.each([
    ['running', 'the epoch is the same', k => k.epochs(5)],
    ['running', 'our breadcrumb is there', k => k.written(OWN)],
    [
      'running',
      "a newer breadcrumb is this host's",
      k => k.written({ ...FOREIGN, isOwnCrumb: true }),
    ],
    ['running', 'its step-down is on record', k => k.written({ ...RECORDED, ...REPLACED })],
    ['running', 'its answer "standby" arrives', k => k.reports('standby')],
    ['frozen', 'another controller has written its name', k => k.written(FOREIGN)],
    [
      'frozen',
      'the step-down is an old one',
      k => k.written({ ...UNKNOWN, stepDownZxid: OWN_ZXID }),
    ],
    [
      'frozen',
      'the epoch is newer, but it may have stepped down',
      k => k.epochs(6).written(UNKNOWN),
    ],
    [
      'frozen',
      'the epoch rose after the search for a step-down',
      k => k.written(UNRECORDED).epochs(6),
    ],
    [
      'killed',
      'the epoch is newer, and it has not stepped down',
      k => k.epochs(6).written(UNRECORDED),
    ],
    ['killed', 'the breadcrumb names another one', k => k.written(REPLACED)],
  ])('it is %s if %s', (fate, _, then) => {
    expect(then(frozen().until(5000)).fate).toBe(fate)
  })

  test.each([
    [3499, 'running'],
    [3500, 'frozen'],
  ])('after a confirmation that took %i ms, it is %s', (tookMs, fate) => {
    const keeper = frozen()
    const probe = keeper.last('askEpochs')
    expect(keeper.until(3500 + tookMs).epochs(5, probe).fate).toBe(fate)
  })

  test.each([
    [2499, 'frozen'],
    [2500, 'killed'],
  ])('if it last said "active" at %i ms, a newer epoch leaves it %s', (atMs, fate) => {
    expect(frozen(lockless().until(atMs).reports('active')).epochs(6).fate).toBe(fate)
  })

  test('a breadcrumb of another controller does not become ours by renewing the lease', () => {
    const keeper = lockless().until(1500).written(FOREIGN).until(6500).isIdle()
    expect(keeper.written(FOREIGN).fate).toBe('frozen')
  })

  test('its lease has run out for as long as it is frozen, even after a confirmation', () => {
    const keeper = lockless().until(3000).reports('active').until(3500).epochs(5)
    expect([keeper.fate, keeper.hasRunOut]).toEqual(['frozen', true])
    expect(keeper.until(4500).epochs(6).fate).toBe('killed')
  })

  test('it is killed for a newer epoch if the baseline is from after its activation', () => {
    const keeper = lockless().until(1000).epochs(5).until(4000).reports('active').until(4500)
    expect(keeper.epochs(6).fate).toBe('killed')
  })

  test('the lease file says that it was frozen in a write, until it continues', () => {
    const keeper = frozen(lockless().hasUnsyncedEdits())
    expect(keeper.last('recordLease').record.frozenInWriteAt).toBe(3500)
    expect(keeper.epochs(5).last('recordLease').record.frozenInWriteAt).toBeUndefined()
  })

  test('its answer before an earlier freeze is no reason to kill it', () => {
    const keeper = frozen(lockless().until(3000).reports('active')).epochs(5)
    expect(keeper.until(7000).epochs(6).fate).toBe('frozen')
  })

  test.each([
    [false, 'frozen'],
    [true, 'killed'],
  ])('with an epoch that may be its own, another name first: %s leaves it %s', (...row) => {
    const [namesOtherFirst, fate] = row
    for (const keeper of [restored({}, true), restored().until(2000)]) {
      expect(keeper.epochs(6).written({ ...UNRECORDED, namesOtherFirst }).fate).toBe(fate)
    }
  })

  test.each([
    ['is pending', 'frozen', k => k],
    ['has ended without the lock', 'frozen', k => k.isAnswered({ ok: true })],
    [
      'has ended with the lock',
      'running',
      k => k.isAnswered({ ok: true }).role({ holdsRole: true }),
    ],
  ])('if an activation %s, the record of a step-down leaves it %s', (_, fate, then) => {
    expect(frozen(then(lockless().activates())).written(RECORDED).fate).toBe(fate)
  })
})

describe('the end of the lease', () => {
  test.each([
    ['the NameNode has stepped down', () => leased().reports('standby')],
    [
      'its step-down is on record',
      () =>
        lockless()
          .until(1500)
          .written({ ...UNKNOWN, stepDownZxid: OWN_ZXID + 1 }),
    ],
    ['its process has exited', () => leased().signalled('probe', 'gone')],
    ['the lock is lost before it was offered', () => holding().role({ holdsRole: false })],
    ['it is withdrawn', () => leased().role({ isWithdrawing: true }).written(OWN)],
  ])('the lease file is deleted, and nothing is frozen, if %s', (_, end) => {
    const keeper = end()
    expect(keeper.last('recordLease')).toEqual({ kind: 'recordLease', record: undefined })
    expect([keeper.stalls(9000).hasRunOut, keeper.frozenMs()]).toEqual([false, undefined])
  })

  test('a lease is kept until its withdrawal is confirmed', () => {
    const keeper = restored().epochs(5).written(OWN).role({ isWithdrawing: true })
    expect([keeper.times('withdraw'), keeper.frozenMs()]).toEqual([[0], 3500])
  })

  test('a NameNode that is frozen just before the withdrawal is confirmed is still continued', () => {
    const keeper = frozen(leased().until(1000).role({ isWithdrawing: true }))
    expect(keeper.written(OWN).fate).toBe('frozen')
    expect(keeper.epochs(5).fate).toBe('running')
  })

  test('a controller that exits leaves the lease of a frozen NameNode in place', () => {
    expect(frozen().forget().role({ isWithdrawing: true }).until(9000).times('withdraw')).toEqual(
      [],
    )
  })

  test('the lease is withdrawn at once if the NameNode cannot be frozen', () => {
    const keeper = frozen().forget().signalled('stop', 'done').signalled('stop', 'refused')
    expect(keeper.done).toEqual(['problem', 'withdraw'])
  })

  test('a standby that may still carry out an activation runs, but is frozen once it does', () => {
    const keeper = lockless().activates().isAnswered({ ok: false, how: 'noAnswer' })
    keeper.reports('standby').until(9000)
    expect([keeper.fate, keeper.hasRunOut]).toEqual(['running', false])
    expect(keeper.reports('active').fate).toBe('frozen')
  })

  test('the lease of that standby ends if it has not become active within a minute', () => {
    const keeper = lockless().activates().isAnswered({ ok: false, how: 'noAnswer' })
    keeper.reports('standby').until(60_000).reports('standby')
    expect(keeper.last('recordLease').record).toBeUndefined()
  })

  test('a standby that is about to be activated keeps its lease', () => {
    const keeper = new DrivenKeeper().reports('standby').role({ stage: 'activating' })
    expect(keeper.epochs(5).recorded().times('offer')).toEqual([0])
  })

  test('a new process of the NameNode gets a new lease', () => {
    const identity = { ...IDENTITY, pid: 8 }
    const keeper = leased().finds({ identity }).epochs(5).recorded().until(3500)
    expect(keeper.last('stop').identity).toEqual(identity)
  })
})
