import { readdirSync, readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { Player } from '../../test/support/golden.ts'
import {
  ACTIVATING,
  ACTIVE,
  last,
  played,
  RECORDED,
  SENT,
  STANDBY,
  WON,
} from '../../test/support/moves.ts'

/*
 * What the controller does, and only after what. Here each promise stands alone, with each of its
 * conditions taken away one by one. In parentheses are whole courses of events that show it: those before
 * the semicolon in `test/golden`, the others in `test/scenarios/controllers`.
 *
 * - `transitionToActive`: it holds the lock in this session; the one the breadcrumb names is
 *   fenced, or nobody, or ourselves; the breadcrumb is rewritten at the version read; ZooKeeper
 *   answered something sent within a third of the session time-out, and this process did not stand
 *   still since; else `sync` and a read of the owner. Afterwards the lock is read: standby if it
 *   is not ours
 *   (`lost`, `activation-*`, `pause-*`, `fence-late`, `suspended*`;
 *   `breadcrumb-of-another-cluster`, `clock-step`)
 * - take a timed-out `transitionToActive` for failed: never: the state is read, standby sent, the
 *   breadcrumb kept, the lock released; no clean hand-over before the next success, because the
 *   call may still be carried out
 *   (`activation-unknown`, `activation-hung`, `cede-after-unknown`; `activation-times-out`)
 * - give up on an activation: the configured limit is over, or the default one since the NameNode's
 *   last progress
 *   (`activation-catching-up`, `activation-stuck`, `activation-only-busy`, `activation-limit-set`)
 * - leave its NameNode to be fenced in a switchover: it has not worked for the busy limit, or another
 *   request to cede has come
 *   (`switchover-*`)
 * - demote its NameNode when it is stopped: another NameNode and its controller are ready
 *   (`stop-hand-over`, `stop-while-activating`)
 * - the next step after a lost ZooKeeper write: it was read back
 *   (`create-lost`, `crumb-write-lost`; `connection-loss`)
 * - go on with a fence or an activation: the session lives: each stage asks anew. Its loss stops
 *   the fence, and a call that was sent is followed by standby
 *   (`fence-session-lost`, `fence-silent-zookeeper`, `fence-reconnect`, `activation-expired`;
 *   `session-expires-while-fencing`)
 * - the fencing methods: the graceful step ended or hit its limit; then in order, one at a time
 *   (`hang`)
 * - call a fencing method successful: the method's own proof
 *   (`fencing-fails-everywhere`)
 * - leave the election at once: the health connection ended and the connect is refused, or the
 *   next call after an accepted one fails; one that is cut is asked again first, for 200 ms
 *   (`health`, `health-refused`, `health-reset-*`, `health-cut-by-us`; `failover`)
 * - delete its breadcrumb: standby is confirmed; or the process recorded at its activation is
 *   proven gone. Its own bytes, at the version read, in the session that owns the lock
 *   (`process-*`, `cede*`; `failover`, `killed-right-after-activation`, `stop-hand-over`)
 * - keep the role after a restart: the same session, `sync`, lock and breadcrumb ours, first
 *   verdict healthy in time
 *   (`resume*`; `controller-restart`, `stop-keep`)
 * - delete a lock: never; it goes with its session
 *   (`lost-state-file`)
 * - demote a healthy active unasked: `sync` and a read show another's owner and data
 *   (`expired-active`, `expired-twice`, `waits-for-own-lock`; `lost-state-file`, `zookeeper-down`,
 *   `foreign-lock-owner`)
 * - take over where the service may have lost the breadcrumb (it lost its data, or our last
 *   session ended unasked): the others said what they are, and who is active was made safe. One
 *   that cannot be reached is passed over: nobody knows whether it was the active one, and the
 *   journals refuse its writes. Whose NameNode is active gets 3 s to take the lock first
 *   (`data-loss-*`, `parent-deleted`; `service-loses-data`)
 * - call a NameNode dead: evidence, or silence for the whole time-out; not while our own
 *   transition keeps it busy, nor while it works
 *   (`health-silence`, `health-busy`, `activation-hung`, `health-own-pause`, `health-always-late`;
 *   `hang`)
 * - end the process of its NameNode: a proof that it hangs, for 12 s, while another NameNode is
 *   ready; the one that was recorded while it answered active
 *   (`core/hang-watch.test.ts`; `hang-proven`)
 * - move no role while a pause holds: neither fence, nor activate, nor demote, nor leave the lock
 *   of an active NameNode: what had begun when it was told is brought to its end; if that fails,
 *   it goes on without a fence. Its end comes by itself, and who is active gets the lock first
 *   (`maintenance-*`; `control/pause*.test.ts`)
 * - report a failover done: our NameNode's state was read back
 *   (`failover`; `swap`)
 */
const goldenDirectory = new URL('../../test/golden/', import.meta.url)

const REFUSED = [...RECORDED, '+10 ended reset', 'connectFailed refused']
const RESUMED = ['start resume', 'session connected session=0x10', 'zk ok', 'begin']

describe('transitionToActive is sent only after', () => {
  test('all of it: lock, nobody left to fence, breadcrumb, a fresh sign of ZooKeeper', () => {
    expect(last(SENT)).toContain('transitionToActive')
  })

  test('the old active was fenced', () => {
    const fencing = [...WON, 'zk ok data=nn2 version=3']
    expect(last(fencing)).toContain('gracefulFence nn2@nn2:8020')
    expect(last([...fencing, 'fenced no "refused"'])).not.toContain('setData crumb')
    const failed = [...fencing, 'fenced no "refused"', 'fenced no "exit 1"']
    expect(last(failed)).not.toContain('setData crumb')
    const fenced = [...fencing, 'fenced no "refused"', 'fenced ok "exit 0"']
    expect(last(fenced)).toContain('zk setData crumb own version=3')
  })

  test('the breadcrumb was rewritten at the version that was read', () => {
    const lines = [...WON, 'zk ok data=own version=7']
    expect(last(lines)).toContain('zk setData crumb own version=7')
    expect(last([...lines, 'zk badVersion'])).toContain('closeSession')
  })

  test('ZooKeeper was heard within a third of the session time-out, else the lock is read', () => {
    const late = [...ACTIVATING, 'deaf', '+3400 called ok']
    expect(last(late)).toContain('zk sync lock')
    expect(last(late)).not.toContain('transitionToActive')
    const intime = [...ACTIVATING, 'deaf', '+3300 called ok']
    expect(last(intime)).toContain('transitionToActive')
  })

  test('no lag of this process came between, else the lock is read, and read again', () => {
    const paused = [...ACTIVATING, 'pause 900', 'called ok']
    expect(last(paused)).toContain('zk sync lock')
    const verified = [...paused, '+1 zk ok', '+1 zk ok owner=me']
    expect(last(verified)).toContain('transitionToActive')
    const pausedAgain = [...paused, '+1 zk ok', 'pause 900', 'zk ok owner=me']
    expect(last(pausedAgain)).not.toContain('transitionToActive')
    expect(last([...paused, '+1 zk ok', '+1 zk ok owner=0x99'])).not.toContain('transitionToActive')
  })

  test('and after success the lock is read: standby if it is not ours', () => {
    expect(last([...SENT, '+100 called ok'])).toContain('zk exists lock watch')
    const lost = last([...SENT, '+100 called ok', 'zk ok owner=0x99'])
    expect(lost).toContain('call call=transitionToStandby')
    expect(last([...SENT, '+100 called ok', 'zk noNode'])).toContain('transitionToStandby')
  })
})

test('a transitionToActive without an answer is unknown, never failed', () => {
  const player = played([...SENT, '+900 called noAnswer "time-out"'])
  expect(player.play('called ok standby').join()).toContain('transitionToStandby')
  const settled = player.play('called ok').join()
  expect(settled).toContain('closeSession')
  expect(settled).toContain('retryScheduled')
  expect(settled).not.toContain('delete crumb')
})

describe('a ZooKeeper write lost with its connection is read back before the next step', () => {
  const back = ['session disconnected', '+50 session connected']
  test('the lock', () => {
    const lines = [...STANDBY, '+10 watch deleted', 'zk connectionLoss', ...back]
    expect(last(lines)).toContain('zk getData lock')
    expect(last([...lines, 'zk ok owner=me data=own'])).toContain('lockAcquired')
    expect(last([...lines, 'zk noNode'])).toContain('zk create lock')
  })

  test('the breadcrumb', () => {
    const lines = [...WON, 'zk noNode', 'zk connectionLoss', ...back, 'zk ok', 'zk ok owner=me']
    expect(last(lines)).toContain('zk getData crumb')
    expect(last([...lines, 'zk noNode'])).toContain('zk create crumb')
    expect(last([...lines, 'zk ok data=own version=0'])).toContain('openForActive')
    expect(last([...lines, 'zk ok data=nn2 version=0'])).toContain('closeSession')
  })

  test('the delete of the breadcrumb', () => {
    const quitting = [...ACTIVE, 'cede 10000', 'called ok', 'zk ok data=own version=0']
    const lines = [...quitting, 'zk connectionLoss', ...back]
    expect(last(lines)).toContain('zk getData crumb')
    expect(last([...lines, 'zk noNode'])).toContain('closeSession')
  })
})

describe('losing the session aborts the sequence before the next effect', () => {
  const fencing = [...WON, 'zk ok data=nn2 version=3', 'fenced no "refused"']
  test('a fence under way is stopped, and its success leads to nothing', () => {
    const player = played(fencing)
    const id = player.core.activation.state.fencing
    expect(player.play('session expired').join()).toContain('abortFencing')
    expect(player.play(`fenced ok "exit 0" id=${id}`)).toEqual([])
  })

  test('a transitionToActive under way is followed by standby', () => {
    const player = played([...SENT, 'session expired'])
    expect(player.play('called ok').join()).toContain('transitionToStandby')
  })

  test('meanwhile health checks, cede requests and watches go on', () => {
    const player = played(fencing)
    expect(player.play('+1000').join()).toContain('getStatus')
    expect(player.play('cede 10000').join()).toContain('transitionToStandby')
    expect(player.play('called ok').join()).toContain('abortFencing')
  })
})

test('the fencing methods begin only when the graceful step has ended', () => {
  const lines = [...WON, 'zk ok data=nn2 version=3']
  expect(last(lines)).not.toContain('runFencing')
  expect(last([...lines, '+5000'])).not.toContain('runFencing')
  expect(last([...lines, 'fenced no "refused"'])).toContain('runFencing')
})

describe('the election is left at once', () => {
  test('when the connection ended and the connect is refused', () => {
    expect(last([...ACTIVE, 'ended reset', 'connectFailed refused'])).toContain('closeSession')
    expect(last([...ACTIVE, 'ended end', 'connectFailed refused'])).toContain('closeSession')
  })

  test('but not when the connect is accepted, times out, or the connection merely ended', () => {
    for (const next of ['ended end', 'ended end|connected', 'ended end|connectFailed timeout']) {
      expect(last([...ACTIVE, ...next.split('|')])).not.toContain('closeSession')
    }
  })

  test('or when the next health call after an accepted connect fails', () => {
    const failed = [...ACTIVE, 'ended end', 'connected', 'callFailed error']
    expect(last(failed)).toContain('closeSession')
  })

  test('a connect that is cut is asked again for 200 ms, then a verdict, not evidence', () => {
    const cut = [...RECORDED, '+10 ended end', 'connected', 'ended reset']
    expect(last([...cut, '+10', 'connectFailed refused'])).toContain('proveGone')
    const forLong = last([...cut, '+10', 'connected', '+190', 'ended reset'])
    expect(forLong).toContain('closeSession')
    expect(forLong).not.toContain('proveGone')
  })
})

describe('the breadcrumb is deleted', () => {
  const gone = [...REFUSED, 'evidence gone']
  test('when standby is confirmed', () => {
    const lines = [...ACTIVE, 'cede 10000', 'called ok', 'zk ok data=own version=4']
    expect(last(lines)).toContain('zk delete crumb version=4')
  })

  test('when the process is proven gone, before the session closes', () => {
    const lines = [...gone, 'zk ok data=own version=4']
    expect(last(lines)).toContain('zk delete crumb version=4')
    expect(last([...lines, 'zk ok'])).toContain('closeSession')
  })

  const kept: readonly (readonly [string, readonly string[], Partial<FailoverSettings>])[] = [
    ['standby is not confirmed', [...ACTIVE, 'cede 10000', 'called noAnswer "x"'], {}],
    ['the process is alive for the whole limit', [...REFUSED, '+100'], {}],
    ['nothing is known of the process', [...REFUSED, 'evidence unknown'], {}],
    ['the process was never recorded', [...ACTIVE, 'ended end', 'connectFailed refused'], {}],
    ['the shared edits have no epochs', REFUSED, { sharedEditsFenced: false }],
    ['the breadcrumb is not our own bytes', [...gone, 'zk ok data=nn2 version=4'], {}],
    ['the version changed meanwhile', [...gone, 'zk ok data=own version=4', 'zk badVersion'], {}],
    ['ZooKeeper is too slow', [...gone, '+100'], {}],
    ['the NameNode is only unhealthy', [...ACTIVE, '+900', 'callFailed unhealthy x'], {}],
    ['the NameNode is only silent', [...RECORDED, '+46000'], {}],
    ['the connection to ZooKeeper is lost', [...REFUSED, 'session disconnected', '+100'], {}],
  ]
  for (const [name, lines, overrides] of kept) {
    test(`not when ${name}`, () => {
      const player = new Player(overrides)
      const all = lines.flatMap(line => player.play(line))
      const deleted = all.filter(effect => effect.includes('breadcrumbDeleted'))
      expect(deleted).toEqual([])
      expect(all.join('\n')).toMatch(/closeSession/)
    })
  }

  test('not by a controller that started after the death', () => {
    const lines = [...RESUMED, 'zk ok', 'zk ok owner=me data=own', 'zk ok data=own version=1']
    expect(last([...lines, 'connectFailed refused'])).not.toContain('delete crumb')
  })
})

describe('the role is kept after a restart only if', () => {
  const read = [...RESUMED, 'zk ok']
  const proven = [...read, 'zk ok owner=me data=own', 'zk ok data=own version=4', 'connected']

  test('all of it holds: then the NameNode is asked nothing', () => {
    const player = played([...proven, 'status active'])
    const effects = player.play('healthy').join('\n')
    expect(effects).toContain('sessionReattach {"ok":true')
    expect(effects).not.toContain('transition')
    expect(player.core.elector.state.role).toBe('active')
  })

  const refused: readonly (readonly [string, readonly string[]])[] = [
    ['the lock is of another session', [...read, 'zk ok owner=0x99 data=own']],
    ['the lock is gone', [...read, 'zk noNode']],
    ['the lock holds other bytes', [...read, 'zk ok owner=me data=nn2']],
    ['the breadcrumb is gone', [...read, 'zk ok owner=me data=own', 'zk noNode']],
    ['the breadcrumb is another', [...read, 'zk ok owner=me data=own', 'zk ok data=nn2 version=1']],
    ['the verdict comes too late', [...proven, '+10000']],
    ['the first verdict is bad', [...proven, 'status active', 'callFailed unhealthy "x"']],
  ]
  for (const [name, lines] of refused) {
    test(`not when ${name}`, () => {
      const effects = last(lines)
      expect(effects).toContain('closeSession')
      expect(effects).not.toContain('transition')
    })
  }
})

test('a lock is never deleted, not even our own', () => {
  for (const file of readdirSync(goldenDirectory)) {
    expect(readFileSync(new URL(file, goldenDirectory), 'utf8')).not.toContain('zk delete lock')
  }
})

describe('a healthy active NameNode is demoted unasked only when', () => {
  const expired = [
    ...RECORDED,
    'session expired',
    'session connected session=0x11',
    'zk nodeExists',
  ]
  test('sync and a read show a lock with the owner and the data of another', () => {
    expect(last(expired)).toContain('zk sync lock')
    expect(last([...expired, 'zk ok'])).toContain('zk getData lock')
    expect(last([...expired, 'zk ok', 'zk ok owner=0x20 data=nn2'])).toContain(
      'transitionToStandby',
    )
  })

  test('not when the lock is absent, unreadable or holds our own data', () => {
    expect(last([...expired, 'zk ok', 'zk noNode'])).toContain('zk create lock')
    for (const reply of ['zk ok owner=0x20 data=own', 'zk connectionLoss', 'zk noNode']) {
      expect(last([...expired, 'zk ok', reply])).not.toContain('transitionToStandby')
    }
  })
})

describe('an active whose session expired and whose controller won the lock again', () => {
  const again = ['session expired', 'session connected session=0x11', 'zk ok']
  const asked = [...RECORDED, ...again, 'zk ok data=own version=0', 'zk ok']
  const lost: readonly (readonly [string, readonly string[]])[] = [
    ['before the lock was read back', ['called ok active', 'session expired']],
    ['by silence', ['called ok active', 'session disconnected', 'deaf', '+10000']],
    ['while the call to it is out', ['session expired', 'called ok active']],
    ['and the lock is gone when it is read back', ['called ok active', 'zk noNode']],
    ['and another session holds the lock', ['called ok active', 'zk ok owner=0x20']],
  ]
  for (const [name, lines] of lost) {
    test(`is not demoted when that one is lost, too: ${name}`, () => {
      const player = played(asked)
      const effects = [...lines, '+2000'].flatMap(line => player.play(line)).join('\n')
      expect(effects).not.toMatch(/transitionTo/)
      expect(effects).toMatch(/openSession|zk exists lock/)
    })
  }

  test('is told active, and taken back, if it says that it is not active any more', () => {
    const told = [...asked, 'called ok standby', 'called ok']
    expect(last(told)).toContain('transitionToActive')
    expect(last([...told, 'called ok', 'session expired'])).toContain('transitionToStandby')
    expect(last([...told, 'session expired', 'called ok'])).toContain('transitionToStandby')
    expect(last([...told, 'called ok', 'zk noNode'])).toContain('transitionToStandby')
  })
})

describe('a NameNode is called dead only on evidence, or after the whole silence', () => {
  test('silence is the whole time-out', () => {
    const asked = [...ACTIVE, '+900']
    expect(last([...asked, '+44900'])).not.toContain('notResponding')
    expect(last([...asked, '+45000'])).toContain('notResponding')
  })

  test('busy with our own transition is not dead', () => {
    expect(last([...SENT, '+1000', '+58000'])).not.toContain('notResponding')
    const done = [...SENT, '+1000', '+50000', 'called ok', 'zk ok owner=me']
    expect(last([...done, '+40000'])).not.toContain('notResponding')
    expect(last([...done, '+45001'])).toContain('notResponding')
  })
})

test('a failover on request is reported done only after the state was read back', () => {
  const asked = [...STANDBY, 'failover', 'activeRead ok data=nn2', 'ceded ok', 'ceded ok']
  const won = ['watch deleted', 'zk ok', 'zk noNode', 'zk ok', 'called ok', 'called ok']
  const lines = [...asked, ...won, 'zk ok owner=me', 'ceded ok', 'ceded ok']
  expect(last(lines)).toContain('getServiceStatus')
  expect(last(lines)).not.toContain('answer')
  expect(last([...lines, 'called ok active'])).toContain('answer 901 ok')
  expect(last([...lines, 'called ok standby'])).toContain('answer 901 ServiceFailedException')
})
