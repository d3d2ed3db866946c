import { readdirSync, readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { Player } from '../../../test/support/golden.ts'
import {
  ACTIVATING,
  ACTIVE,
  last,
  OWN_CRUMB_CHECKED,
  played,
  RECORDED,
  SENT,
  STANDBY,
  WON,
} from '../../../test/support/moves.ts'
import type { FailoverSettings } from '../settings.ts'

/*
 * The guarantees of the controller. Each is tested on its own, with its conditions removed one at a
 * time. The names in parentheses are longer examples: golden files in `test/golden` before the
 * semicolon, and scenarios in `test/simulated/scenarios/controllers` after it.
 *
 * - It sends `transitionToActive` only if its session holds the lock, every other NameNode in the
 *   breadcrumb is fenced, and the breadcrumb was rewritten at the version that was read. ZooKeeper
 *   must have answered within a third of the session timeout, with no stall of this process since;
 *   otherwise the lock is verified first. Afterwards it reads the lock again, and sends the
 *   NameNode to standby if the lock is lost (`lost`, `activation-*`, `pause-*`, `fence-late`,
 *   `suspended*`; `breadcrumb-of-another-cluster`, `clock-step`).
 * - It treats a `transitionToActive` that timed out as unknown, not as failed. It reads the state,
 *   sends the NameNode to standby, keeps the breadcrumb and releases the lock. The call may still
 *   take effect, so there is no clean hand-over until an activation has succeeded
 *   (`activation-unknown`, `activation-hung`, `cede-after-unknown`; `activation-times-out`).
 * - It gives up on an activation only after the configured limit, or after the default limit
 *   without progress (`activation-catching-up`, `activation-stuck`, `activation-only-busy`,
 *   `activation-limit-set`).
 * - In a switchover it leaves its NameNode to be fenced only if the NameNode has been idle for the
 *   busy limit, or another cede request arrives (`switchover-*`).
 * - When it is stopped, it demotes its NameNode only if another NameNode and its controller are
 *   ready (`stop-hand-over`, `stop-while-activating`).
 * - After a lost ZooKeeper write it reads the znode back before the next step (`create-lost`,
 *   `crumb-write-lost`; `connection-loss`).
 * - It checks the session before each stage of fencing and activation. Losing the session aborts
 *   the fencing and revokes an activation that was sent (`fence-session-lost`,
 *   `fence-silent-zookeeper`, `fence-reconnect`, `activation-expired`;
 *   `session-expires-while-fencing`).
 * - It runs the fencing methods only after graceful fencing has failed, one at a time and in order
 *   (`hang`).
 * - It counts a NameNode as fenced only if a method has succeeded (`fencing-fails-everywhere`).
 * - It leaves the election at once if the health connection ends and the reconnect is refused or
 *   the next call fails. A connection that is closed without an answer is first retried for 200 ms
 *   (`health`, `health-refused`, `health-reset-*`, `health-cut-by-us`; `failover`).
 * - It deletes its breadcrumb only if standby is confirmed or the recorded process is proven gone.
 *   It deletes only its own data, at the version that was read, while its session holds the lock
 *   (`process-*`, `cede*`; `failover`, `killed-right-after-activation`, `stop-hand-over`).
 * - After a restart it keeps the role only if the same session holds the lock, the lock and the
 *   breadcrumb are its own, and the NameNode is found healthy within the session timeout
 *   (`resume*`; `controller-restart`, `stop-keep`).
 * - It never deletes a lock. The lock ends with its session (`lost-state-file`).
 * - Without a request, it demotes a healthy active NameNode only if a `sync` and a read show
 *   another owner and other data in the lock (`expired-active`, `expired-twice`,
 *   `waits-for-own-lock`; `lost-state-file`, `zookeeper-down`, `foreign-lock-owner`).
 * - If ZooKeeper may have lost the breadcrumb, it queries the other NameNodes and fences an active
 *   one before it takes over. It skips an unreachable NameNode, whose writes the JournalNodes will
 *   refuse. The controller of an active NameNode gets 3 s to take the lock first (`data-loss-*`,
 *   `parent-deleted`; `service-loses-data`).
 * - It declares a NameNode dead only on evidence or after the whole timeout, and not while the
 *   NameNode is working or in a transition (`health-silence`, `health-busy`, `activation-hung`,
 *   `health-own-pause`, `health-always-late`; `hang`).
 * - It kills a hung NameNode only after 12 s of proof and while another NameNode is ready, and only
 *   the process that it recorded as active (`core/name-node/progress-watch.test.ts`; `hang-proven`).
 * - During a pause it does not fence, activate, demote, or release the lock of an active NameNode.
 *   A failover that has already begun is completed, and is retried without fencing if it fails.
 *   When the pause expires, the controller of the active NameNode gets the lock first
 *   (`maintenance-*`; `control/pause*.test.ts`).
 * - It reports a graceful failover as done only after reading its NameNode's state (`failover`;
 *   `swap`).
 */
const goldenDirectory = new URL('../../../test/golden/', import.meta.url)

const REFUSED = [...RECORDED, '+10 ended reset', 'connectFailed refused']
const RESUMED = ['start resume', 'session connected session=0x10', 'zk ok', 'begin']

describe('transitionToActive', () => {
  test('transitionToActive is sent once the lock is held, fencing is done, the breadcrumb is written and ZooKeeper has just answered', () => {
    expect(last(SENT)).toContain('transitionToActive')
  })

  test('transitionToActive is not sent until the old active NameNode is fenced', () => {
    const fencing = [...WON, 'zk ok data=nn2 version=3']
    expect(last(fencing)).toContain('gracefulFence nn2@nn2:8020')
    expect(last([...fencing, 'fenced no "refused"'])).not.toContain('setData crumb')
    const failed = [...fencing, 'fenced no "refused"', 'fenced no "exit 1"']
    expect(last(failed)).not.toContain('setData crumb')
    const fenced = [...fencing, 'fenced no "refused"', 'fenced ok "exit 0"']
    expect(last(fenced)).toContain('zk setData crumb own version=3')
  })

  test('transitionToActive is not sent until the breadcrumb is rewritten at the version that was read', () => {
    const lines = [...WON, ...OWN_CRUMB_CHECKED]
    expect(last(lines)).toContain('zk setData crumb own version=7')
    expect(last([...lines, 'zk badVersion'])).toContain('closeSession')
  })

  test('the lock is read again before transitionToActive if ZooKeeper was silent for a third of the session timeout', () => {
    const late = [...ACTIVATING, 'deaf', '+3400 called ok']
    expect(last(late)).toContain('zk sync lock')
    expect(last(late)).not.toContain('transitionToActive')
    const intime = [...ACTIVATING, 'deaf', '+3300 called ok']
    expect(last(intime)).toContain('transitionToActive')
  })

  test('the lock is read again before transitionToActive if the controller process was stalled', () => {
    const paused = [...ACTIVATING, 'pause 900', 'called ok']
    expect(last(paused)).toContain('zk sync lock')
    const verified = [...paused, '+1 zk ok', '+1 zk ok owner=me']
    expect(last(verified)).toContain('transitionToActive')
    const pausedAgain = [...paused, '+1 zk ok', 'pause 900', 'zk ok owner=me']
    expect(last(pausedAgain)).not.toContain('transitionToActive')
    expect(last([...paused, '+1 zk ok', '+1 zk ok owner=0x99'])).not.toContain('transitionToActive')
  })

  test('the lock is read after transitionToActive, and the NameNode is sent to standby if the lock is lost', () => {
    expect(last([...SENT, '+100 called ok'])).toContain('zk exists lock watch')
    const lost = last([...SENT, '+100 called ok', 'zk ok owner=0x99'])
    expect(lost).toContain('call call=transitionToStandby')
    expect(last([...SENT, '+100 called ok', 'zk noNode'])).toContain('transitionToStandby')
  })
})

test('if transitionToActive gets no answer, the controller sends its NameNode to standby, keeps the breadcrumb and releases the lock', () => {
  const player = played([...SENT, '+900 called noAnswer "time-out"'])
  expect(player.play('called ok standby').join()).toContain('transitionToStandby')
  const settled = player.play('called ok').join()
  expect(settled).toContain('closeSession')
  expect(settled).toContain('retryScheduled')
  expect(settled).not.toContain('delete crumb')
})

describe('a ZooKeeper write that ends in a connection loss', () => {
  const back = ['session disconnected', '+50 session connected']
  test('if the connection is lost while the lock znode is being created, the controller reads the lock before it continues', () => {
    const lines = [...STANDBY, '+10 watch deleted', 'zk connectionLoss', ...back]
    expect(last(lines)).toContain('zk getData lock')
    expect(last([...lines, 'zk ok owner=me data=own'])).toContain('lockAcquired')
    expect(last([...lines, 'zk noNode'])).toContain('zk create lock')
  })

  test('if the connection is lost while the breadcrumb is being written, the controller reads the breadcrumb before it continues', () => {
    const lines = [...WON, 'zk noNode', 'zk connectionLoss', ...back, 'zk ok', 'zk ok owner=me']
    expect(last(lines)).toContain('zk getData crumb')
    expect(last([...lines, 'zk noNode'])).toContain('zk create crumb')
    expect(last([...lines, 'zk ok data=own version=0'])).toContain('openForActive')
    expect(last([...lines, 'zk ok data=nn2 version=0'])).toContain('closeSession')
  })

  test('if the connection is lost while the breadcrumb is being deleted, the controller reads the breadcrumb before it continues', () => {
    const quitting = [...ACTIVE, 'cede 10000', 'called ok', 'zk ok data=own version=0']
    const lines = [...quitting, 'zk connectionLoss', ...back]
    expect(last(lines)).toContain('zk getData crumb')
    expect(last([...lines, 'zk noNode'])).toContain('closeSession')
  })
})

describe('losing the ZooKeeper session during an activation', () => {
  const fencing = [...WON, 'zk ok data=nn2 version=3', 'fenced no "refused"']
  test('when its ZooKeeper session is lost, the controller aborts running fencing and ignores a success that is reported afterwards', () => {
    const player = played(fencing)
    const id = player.core.election.activation.fencing.state.id
    expect(player.play('session expired').join()).toContain('abortFencing')
    expect(player.play(`fenced ok "exit 0" id=${id}`)).toEqual([])
  })

  test('when its ZooKeeper session is lost, the controller follows a pending transitionToActive with transitionToStandby', () => {
    const player = played([...SENT, 'session expired'])
    expect(player.play('called ok').join()).toContain('transitionToStandby')
  })

  test('health checks and cede requests are still handled during fencing', () => {
    const player = played(fencing)
    expect(player.play('+1000').join()).toContain('getStatus')
    expect(player.play('cede 10000').join()).toContain('transitionToStandby')
    expect(player.play('called ok').join()).toContain('abortFencing')
  })
})

test('the fencing methods start only after graceful fencing has failed', () => {
  const lines = [...WON, 'zk ok data=nn2 version=3']
  expect(last(lines)).not.toContain('runFencing')
  expect(last([...lines, '+5000'])).not.toContain('runFencing')
  expect(last([...lines, 'fenced no "refused"'])).toContain('runFencing')
})

describe('after the health connection to the NameNode ends', () => {
  test('the controller leaves the election at once if the NameNode refuses the reconnect', () => {
    expect(last([...ACTIVE, 'ended reset', 'connectFailed refused'])).toContain('closeSession')
    expect(last([...ACTIVE, 'ended end', 'connectFailed refused'])).toContain('closeSession')
  })

  test('the controller stays in the election unless its NameNode refuses the new connection: an attempt that is pending, succeeds or times out is not enough', () => {
    for (const next of ['ended end', 'ended end|connected', 'ended end|connectFailed timeout']) {
      expect(last([...ACTIVE, ...next.split('|')])).not.toContain('closeSession')
    }
  })

  test('the controller leaves the election if the first call on the new connection fails', () => {
    const failed = [...ACTIVE, 'ended end', 'connected', 'callFailed error']
    expect(last(failed)).toContain('closeSession')
  })

  test('if the NameNode keeps resetting new connections for 200 ms, the controller leaves the election without checking whether the process has exited', () => {
    const cut = [...RECORDED, '+10 ended end', 'connected', 'ended reset']
    expect(last([...cut, '+10', 'connectFailed refused'])).toContain('proveGone')
    const forLong = last([...cut, '+10', 'connected', '+190', 'ended reset'])
    expect(forLong).toContain('closeSession')
    expect(forLong).not.toContain('proveGone')
  })
})

describe('the breadcrumb', () => {
  const gone = [...REFUSED, 'evidence gone']
  test('the controller deletes the breadcrumb when its NameNode has confirmed standby', () => {
    const lines = [...ACTIVE, 'cede 10000', 'called ok', 'zk ok data=own version=4']
    expect(last(lines)).toContain('zk delete crumb version=4')
  })

  test('the controller deletes the breadcrumb before it closes the session if the NameNode process is proven gone', () => {
    const lines = [...gone, 'zk ok data=own version=4']
    expect(last(lines)).toContain('zk delete crumb version=4')
    expect(last([...lines, 'zk ok'])).toContain('closeSession')
  })

  const kept: readonly (readonly [string, readonly string[], Partial<FailoverSettings>])[] = [
    [
      'the NameNode has not confirmed that it is standby',
      [...ACTIVE, 'cede 10000', 'called noAnswer "x"'],
      {},
    ],
    [
      'the NameNode process is still alive at the time limit',
      [...REFUSED, '+100 evidence alive', '+10', 'evidence alive'],
      {},
    ],
    ['it is unknown whether the NameNode process is gone', [...REFUSED, 'evidence unknown'], {}],
    [
      'the NameNode process was never recorded',
      [...ACTIVE, 'ended end', 'connectFailed refused'],
      {},
    ],
    ['the shared edits have no epochs', REFUSED, { sharedEditsFenced: false }],
    ['the breadcrumb names another NameNode', [...gone, 'zk ok data=nn2 version=4'], {}],
    [
      'the version of the breadcrumb has changed since it was read',
      [...gone, 'zk ok data=own version=4', 'zk badVersion'],
      {},
    ],
    ['ZooKeeper is too slow', [...gone, '+2000'], {}],
    ['the NameNode is only unhealthy', [...ACTIVE, '+900', 'callFailed unhealthy x'], {}],
    ['the NameNode is only silent', [...RECORDED, '+46000'], {}],
    [
      'the connection to ZooKeeper is lost',
      [...REFUSED, 'session disconnected', 'evidence gone'],
      {},
    ],
  ]
  for (const [name, lines, overrides] of kept) {
    test(`the controller keeps the breadcrumb when ${name}`, () => {
      const player = new Player(overrides)
      const all = lines.flatMap(line => player.play(line))
      const deleted = all.filter(effect => effect.includes('breadcrumbDeleted'))
      expect(deleted).toEqual([])
      expect(all.join('\n')).toMatch(/closeSession/)
    })
  }

  test('a controller that started after its NameNode died does not delete the breadcrumb', () => {
    const lines = [...RESUMED, 'zk ok', 'zk ok owner=me data=own', 'zk ok data=own version=1']
    expect(last([...lines, 'connectFailed refused'])).not.toContain('delete crumb')
  })
})

describe('a restarted controller', () => {
  const read = [...RESUMED, 'zk ok']
  const proven = [...read, 'zk ok owner=me data=own', 'zk ok data=own version=4', 'connected']

  test('a restarted controller leaves its NameNode active and sends it no transition if it is healthy and the lock and the breadcrumb still name it', () => {
    const player = played([...proven, 'status active'])
    const effects = player.play('healthy').join('\n')
    expect(effects).toContain('sessionReattach {"ok":true')
    expect(effects).not.toContain('transition')
    expect(player.core.election.role).toBe('active')
  })

  const refused: readonly (readonly [string, readonly string[]])[] = [
    ['another session holds the lock', [...read, 'zk ok owner=0x99 data=own']],
    ['the lock is gone', [...read, 'zk noNode']],
    ['the lock contains other data', [...read, 'zk ok owner=me data=nn2']],
    ['the breadcrumb is gone', [...read, 'zk ok owner=me data=own', 'zk noNode']],
    [
      'the breadcrumb names another NameNode',
      [...read, 'zk ok owner=me data=own', 'zk ok data=nn2 version=1'],
    ],
    ['the first health check comes too late', [...proven, '+45000']],
    ['the first health check fails', [...proven, 'status active', 'callFailed unhealthy "x"']],
  ]
  test('the restarted controller connects again if its busy NameNode closes the unanswered connection', () => {
    const effects = last([...proven, '+20000', 'ended end'])
    expect(effects).toContain('connectHealth')
    expect(effects).not.toContain('closeSession')
  })
  for (const [name, lines] of refused) {
    test(`the restarted controller gives up the active role when ${name}`, () => {
      const effects = last(lines)
      expect(effects).toContain('closeSession')
      expect(effects).not.toContain('transition')
    })
  }
})

test('the controller never deletes the lock znode, not even its own', () => {
  for (const file of readdirSync(goldenDirectory)) {
    expect(readFileSync(new URL(file, goldenDirectory), 'utf8')).not.toContain('zk delete lock')
  }
})

describe("a healthy active NameNode whose controller's session has expired", () => {
  const expired = [
    ...RECORDED,
    'session expired',
    'session connected session=0x11',
    'zk nodeExists',
  ]
  test('the NameNode is sent to standby if a sync and a read show that the lock has another owner and names another NameNode', () => {
    expect(last(expired)).toContain('zk sync lock')
    expect(last([...expired, 'zk ok'])).toContain('zk getData lock')
    expect(last([...expired, 'zk ok', 'zk ok owner=0x20 data=nn2'])).toContain(
      'transitionToStandby',
    )
  })

  test('the NameNode is not sent to standby if the lock is absent, is unreadable or still names it', () => {
    expect(last([...expired, 'zk ok', 'zk noNode'])).toContain('zk create lock')
    for (const reply of ['zk ok owner=0x20 data=own', 'zk connectionLoss', 'zk noNode']) {
      expect(last([...expired, 'zk ok', reply])).not.toContain('transitionToStandby')
    }
  })
})

describe('an active NameNode whose controller has won the lock again after a session expiry', () => {
  const again = ['session expired', 'session connected session=0x11', 'zk ok']
  const asked = [...RECORDED, ...again, 'zk ok data=own version=0', 'zk ok']
  const lost: readonly (readonly [string, readonly string[]])[] = [
    ['before the lock was read back', ['called ok active', 'session expired']],
    ['because ZooKeeper is silent', ['called ok active', 'session disconnected', 'deaf', '+10000']],
    ['while the status call is pending', ['session expired', 'called ok active']],
    ['and the lock is gone when it is read back', ['called ok active', 'zk noNode']],
    ['and another session holds the lock', ['called ok active', 'zk ok owner=0x20']],
  ]
  for (const [name, lines] of lost) {
    test(`the NameNode is not sent to standby when its controller also loses the new lock ${name}`, () => {
      const player = played(asked)
      const effects = [...lines, '+2000'].flatMap(line => player.play(line)).join('\n')
      expect(effects).not.toMatch(/transitionTo/)
      expect(effects).toMatch(/openSession|zk exists lock/)
    })
  }

  test('a NameNode that reports standby after its controller has won the lock again is activated, and returns to standby if that lock is lost too', () => {
    const told = [...asked, 'called ok standby', 'called ok']
    expect(last(told)).toContain('transitionToActive')
    expect(last([...told, 'called ok', 'session expired'])).toContain('transitionToStandby')
    expect(last([...told, 'session expired', 'called ok'])).toContain('transitionToStandby')
    expect(last([...told, 'called ok', 'zk noNode'])).toContain('transitionToStandby')
  })
})

describe('a silent NameNode', () => {
  test('a NameNode that gives no answer counts as not responding only after the whole health timeout', () => {
    const asked = [...ACTIVE, '+900']
    expect(last([...asked, '+44900'])).not.toContain('notResponding')
    expect(last([...asked, '+45000'])).toContain('notResponding')
  })

  test('a NameNode that gives no answer does not count as failed while it carries out a state transition that its controller requested', () => {
    expect(last([...SENT, '+1000', '+58000'])).not.toContain('notResponding')
    const done = [...SENT, '+1000', '+50000', 'called ok', 'zk ok owner=me']
    expect(last([...done, '+40000'])).not.toContain('notResponding')
    expect(last([...done, '+45001'])).toContain('notResponding')
  })
})

test('a graceful failover is reported as successful only after the NameNode has reported active', () => {
  const asked = [...STANDBY, 'failover', 'activeRead ok data=nn2', 'ceded ok', 'ceded ok']
  const won = ['watch deleted', 'zk ok', 'zk noNode', 'zk ok', 'called ok', 'called ok']
  const lines = [...asked, ...won, 'zk ok owner=me', 'ceded ok', 'ceded ok']
  expect(last(lines)).toContain('getServiceStatus')
  expect(last(lines)).not.toContain('answer')
  expect(last([...lines, 'called ok active'])).toContain('answer 901 ok')
  expect(last([...lines, 'called ok standby'])).toContain('answer 901 ServiceFailedException')
})
