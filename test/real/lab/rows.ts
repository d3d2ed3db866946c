/* The table of failures. Each row is a schedule with limits, in the words of `schedule.ts`. */
import { parseSchedule } from './schedule.ts'
import type { Schedule } from './schedule.ts'

export interface Row {
  readonly name: string
  readonly schedule: Schedule
}

/** Rows with the same setup run on the same clusters, so they stand together. */
const SHARED = 'servers=shared network=switch clients=changes'
const APART = 'servers=apart network=switch clients=changes'
/**
 * No JournalNode is on nn1's host, where it would save the first of the changes that wait. Behind a
 * router, TCP sends them again only when its backoff is over, long after the network is back.
 */
const WAITING = 'servers=apart network=router clients=repeats'

/** Twelve clients write, and can occupy all handler threads of the NameNode. */
const CROWD = `${SHARED} clients=crowd`

/** `steps` has a line break or a semicolon between two steps. */
export function row(name: string, setup: string, limits: string, steps: string): Row {
  // Otherwise the leader of the coordination service could share the fate of nn1 in only one run.
  const leader = setup.includes('servers=shared') ? 'elect zk3' : ''
  const lines = [`setup ${setup}`, `limits ${limits}`, leader, 'until-written 5', 'measure', steps]
  return { name, schedule: parseSchedule(lines.join('\n').replaceAll(';', '\n')) }
}

/** No write is under way, because it would end the NameNode after 20 s without its JournalNodes. */
const unplug = (place: string): string => `quiet; cut ${place} all; undo quiet`
const plugIn = (place: string, seconds: number): string =>
  `for ${seconds}s: wait; undo cut ${place} all`
const outage = (place: string, seconds: number): string =>
  `${unplug(place)}; ${plugIn(place, seconds)}`

const BLOCK = 'block host1 servers journal'
/** Leaves changes of all applications in the memory of nn1, which cannot sync them. */
const BLOCK_EDITS = `quiet; ${BLOCK}; undo quiet; until-changed`
const outageWhileWaiting = (place: string, seconds: number): string =>
  `${BLOCK_EDITS}; cut ${place} all; undo ${BLOCK}; ${plugIn(place, seconds)}`
const THERE_AND_BACK = 'fail-over nn2; fail-over nn1; until-written 5'

const LENGTHS = [5, 15, 30, 90]
/** The controllers' sessions expire after 10 s, so a longer outage may cause a failover. */
const mayFailOver = (seconds: number): string => (seconds > 10 ? 'failover=allowed' : '')

/** The controller may be unable to freeze its NameNode in these variants. */
const UNREACHABLE = {
  'shared-container': 'the NameNode is process 1 of a container that its controller shares',
  'own-container': 'the NameNode has a PID namespace of its own',
  'other-user': 'the NameNode and its controller run as different users',
  'other-group': 'the NameNode and its controller run with different groups',
}

const CAUTIOUS = {
  'under the cautious settings with the lease': 'variant=cautious fencing=true',
  'under the cautious settings without the lease': 'variant=cautious-without-lease',
}

/** How the active NameNode's controller fails, and the steps that follow the outage of its host. */
const LATE_CONTROLLERS = {
  suspended: ['stop zkfc1', 'until-active nn2; undo stop zkfc1'],
  killed: ['kill zkfc1', 'until-active nn2; undo kill zkfc1'],
  restarted: ['kill zkfc1; until-exited zkfc1; undo kill zkfc1', 'for 12s: wait'],
}

/** No NameNode may end unless the cut lasts until the session can expire, after 9 to 10 s. */
function limitsOfLateController(how: string, seconds: number): string {
  if (seconds > 10) return 'failover=required'
  if (seconds === 10) return 'failover=allowed'
  return how === 'restarted' ? '' : 'failover=required old=survives'
}

/** The applications rest throughout, because a write would end an old active NameNode. */
export const WATCHDOG_ROWS: readonly Row[] = Object.entries(LATE_CONTROLLERS).flatMap(
  ([how, [fault, end]]) =>
    [0, 3, 10, 60].map(seconds =>
      row(
        `the controller is ${how}, and its host ${seconds ? `is cut off for ${seconds} s` : 'stays connected'}`,
        APART,
        limitsOfLateController(how, seconds),
        ['quiet', fault, seconds ? `for ${seconds}s: cut host1 all` : '', end, 'undo quiet'].join(
          ';',
        ),
      ),
    ),
)

export const ROWS: readonly Row[] = [
  row(
    'the active NameNode stops reaching the JournalNodes while changes wait',
    WAITING,
    // The NameNode exits by itself after 20 s.
    'watch=90 failover=required within=35',
    BLOCK_EDITS,
  ),
  ...[130, 28, 15, 5].map(seconds =>
    row(
      `all hosts have no network for ${seconds} s while changes wait`,
      WAITING,
      `watch=90 ${mayFailOver(seconds)}`,
      outageWhileWaiting('all', seconds),
    ),
  ),
  row(
    'all hosts have no network for 28 s while changes wait for answers of the JournalNodes',
    WAITING,
    'watch=90 failover=allowed',
    `quiet; stop jn; undo quiet; until-changed; until-sent
    cut all all; undo stop jn; ${plugIn('all', 28)}`,
  ),
  row(
    "the active NameNode's host has no network for 30 s while changes wait",
    WAITING,
    'watch=90 failover=required',
    outageWhileWaiting('host1', 30),
  ),
  row(
    "the active NameNode's host loses power while changes wait",
    WAITING,
    'watch=90 failover=required awaits=all',
    `${BLOCK_EDITS}; power-off host1`,
  ),

  ...LENGTHS.map(seconds =>
    row(
      `both NameNode hosts have no network for ${seconds} s`,
      APART,
      mayFailOver(seconds),
      outage('namenodes', seconds),
    ),
  ),
  row(
    'the active NameNode reaches only the JournalNodes and clients that read',
    APART,
    'failover=required',
    // A write would make the old active NameNode exit by itself after the failover.
    'quiet; cut host1 host2; block host1 servers zookeeper; for 40s: wait; undo quiet',
  ),
  row(
    'a host loses power as soon as its NameNode has become active',
    APART,
    'failover=required',
    'shut-down zkfc1; until-exited zkfc1; until-active nn2; power-off host2; undo shut-down zkfc1',
  ),
  row(
    'a host loses power, and the JournalNodes do not answer for 30 s',
    APART,
    'failover=required within=45',
    'power-off host1; for 30s: stop jn',
  ),

  ...LENGTHS.flatMap(seconds => [
    row(
      `the active NameNode's host has no network for ${seconds} s`,
      SHARED,
      seconds > 25 ? 'failover=required' : mayFailOver(seconds),
      outage('host1', seconds),
    ),
    row(
      `all hosts have no network for ${seconds} s`,
      SHARED,
      mayFailOver(seconds),
      outage('all', seconds),
    ),
  ]),
  row(
    "the active NameNode's host has no network for 30 s during a pause",
    SHARED,
    '',
    `pause; ${outage('host1', 30)}`,
  ),
  row(
    'a JournalNode catches up while the coordination service is down, then another one stops',
    SHARED,
    '',
    `kill jn3; ${THERE_AND_BACK}; measure
    kill zk1; kill zk2; undo kill jn3; until-listening jn3; until-written 5
    roll-edits nn1; until-written 5; kill jn1; for 15s: wait`,
  ),
  row(
    "the active NameNode's host loses power",
    SHARED,
    'watch=60 failover=required hadoop=waits',
    'power-off host1',
  ),
  row(
    "the host of the active NameNode and of the coordination service's leader loses power",
    CROWD,
    'failover=required within=35',
    `fail-over nn2; elect zk2; until-ready; measure; power-off host2`,
  ),
  ...[3, 6].map(seconds =>
    row(
      `the active NameNode's host has no network for ${seconds} s while twelve clients write`,
      CROWD,
      'failover=never',
      `for ${seconds}s: cut host1 all; for 5s: wait`,
    ),
  ),
  row(
    'all coordination servers restart at once',
    CROWD,
    'failover=never',
    'for 0s: restart zk; for 10s: wait',
  ),
  row(
    'the active NameNode is stopped for good',
    CROWD,
    'watch=120 failover=required within=48 hadoop=fails-over',
    'stop nn1',
  ),
  row('the active NameNode is stopped for 30 s', CROWD, 'failover=never', 'for 30s: stop nn1'),
  row(
    'the controller stalls until its NameNode has stepped down, then the other NameNode dies',
    SHARED,
    '',
    'stop zkfc1; until-active nn2; until-written 5; kill nn2; undo stop zkfc1',
  ),
  row(
    'the controller restarts with a lease file that it could not remove',
    SHARED,
    '',
    `kill zkfc1; read-only host1; undo kill zkfc1; for 15s: wait; ${THERE_AND_BACK}; measure
    restart zkfc1; until-exited zkfc1; undo restart zkfc1; for 10s: wait`,
  ),
  row(
    "the standby's controller is stopped, then the active NameNode's",
    SHARED,
    '',
    'shut-down zkfc2; until-exited zkfc2; shut-down zkfc1; until-exited zkfc1',
  ),
  row(
    'the controller is stopped while all hosts have no network for 30 s',
    SHARED,
    // No controller is left to thaw the NameNode. The failover begins only when the ensemble has a
    // leader again and the old session has expired.
    'failover=allowed extra=35',
    `${unplug('all')}; for 8s: wait; shut-down zkfc1; ${plugIn('all', 22)}`,
  ),
  row(
    'the controller dies, its host is cut off 5 s later, and it restarts 10 s after the failover',
    SHARED,
    'failover=required',
    `kill zkfc1; for 5s: wait; ${unplug('host1')}; until-active nn2; for 10s: wait; undo kill zkfc1`,
  ),
  row(
    'the controller dies, and its host swaps: sshd stands still for 25 s, and the NameNode for longer',
    SHARED,
    'failover=required within=45',
    // A write would end an old active NameNode that was not fenced.
    `quiet; stop nn1; stop sshd1; kill zkfc1; for 25s: wait; undo stop sshd1; for 10s: wait
    until-active nn2; undo stop nn1; for 5s: wait; undo quiet`,
  ),
  row(
    'the breadcrumb is deleted, and the host is cut off 35 s later',
    SHARED,
    'failover=required',
    `delete-breadcrumb; for 35s: wait; ${unplug('host1')}`,
  ),
  row(
    'the active NameNode is killed',
    CROWD,
    'failover=required within=3 hadoop=fails-over',
    'kill nn1',
  ),
  row(
    'the active NameNode is stopped for 50 s while the standby has no controller',
    SHARED,
    '',
    'kill zkfc2; for 12s: wait; for 50s: stop nn1',
  ),
  row(
    'the host is cut off, and somebody sends SIGCONT to its NameNode before and after the failover',
    SHARED,
    'failover=required both=0.1 hadoop=waits',
    `${unplug('host1')}; for 7s: wait; continue nn1; until-active nn2; continue nn1`,
  ),

  row(
    "the active NameNode's host reaches only clients that read, for 130 s",
    'servers=shared fencing=sshfence,true clients=read',
    'failover=required agent=3',
    // With a write under way, the controller would kill the frozen NameNode, which frees the clients.
    'only-read; cut host1 host2; for 130s: cut host1 server3; undo cut host1 host2; undo only-read',
  ),
  row(
    'the host loses power, with the fencing methods of the sample configuration',
    `${SHARED} variant=sample-fencing`,
    'watch=30 failover=required within=15',
    'power-off host1',
  ),
  row(
    'the host and its BMC lose power, with ipmi-power-off.sh as the second method',
    `${SHARED} variant=dead-bmc`,
    'watch=70 failover=required within=60',
    'power-off host1',
  ),
  row(
    'the active NameNode is killed, and the standby needs 70 s to catch up',
    `${SHARED} variant=rare-tailing`,
    'watch=180 failover=required',
    'until-written 20; lag nn2 70; kill nn1',
  ),
  row(
    'the active NameNode is busy for 50 s',
    `${CROWD} variant=own-jdk`,
    'failover=never',
    'busy nn1 50; for 55s: wait',
  ),
  row(
    'the active NameNode deadlocks',
    `${CROWD} variant=own-jdk`,
    'watch=120 failover=required within=14 hadoop=fails-over',
    'deadlock nn1',
  ),
  row(
    'the active NameNode deadlocks after an update has replaced its JDK',
    `${CROWD} variant=own-jdk`,
    'watch=120 failover=required within=15',
    'delete-jdk; deadlock nn1',
  ),
  row(
    'the active NameNode deadlocks, and its JVM has no attach socket',
    `${CROWD} variant=own-jdk`,
    // Both kinds of controller wait for the same timeouts, so they may differ only by noise.
    'watch=120 failover=required within=75 extra=8 hadoop=fails-over',
    'delete-attach-socket; deadlock nn1',
  ),
  row(
    "the active NameNode's file system is frozen for 30 s",
    `${APART} variant=nested-disk`,
    'failover=never',
    'for 30s: freeze host1',
  ),
  row(
    "the active NameNode's disk dies",
    `${APART} variant=nested-disk`,
    'watch=60 failover=required within=16',
    'freeze-root server3',
  ),
  row(
    'the active NameNode pauses for garbage collections of 20 s and 40 s',
    `${SHARED} variant=long-collections`,
    '',
    'collect nn1 20,40',
  ),
  row(
    'the active NameNode pauses for one garbage collection of 80 s',
    `${SHARED} variant=long-collections`,
    // Hadoop's controllers kill it after 70 s.
    'failover=required within=90 old=survives',
    'collect nn1 80',
  ),
  row(
    'the active NameNode pauses for garbage collections of 40 s and 60 s',
    `${SHARED} variant=long-collections`,
    'failover=required within=112 old=survives',
    'collect nn1 40,60',
  ),
  row(
    'the active NameNode pauses for three garbage collections of 60 s',
    `${SHARED} variant=long-collections`,
    'failover=required within=70 old=survives hadoop=fails-over',
    'collect nn1 60,60,60',
  ),
  ...Object.entries(CAUTIOUS).flatMap(([name, setup]) => [
    row(
      `the active NameNode pauses for one garbage collection of 58 s, ${name}`,
      `${CROWD} ${setup}`,
      'failover=required within=68 old=survives hadoop=fails-over',
      'collect nn1 58',
    ),
    row(
      `the active NameNode holds its lock for 55 s, ${name}`,
      `${CROWD} ${setup}`,
      'failover=never',
      'for 55s: lock nn1; for 5s: wait',
    ),
  ]),
  row(
    'a disk that holds only a metrics file is frozen for 30 s while clients read',
    `${SHARED} variant=metrics-disk`,
    '',
    'quiet; for 30s: freeze-root host3; undo quiet',
  ),
  row(
    'an operator requests a switchover during a saveNamespace of 20 s',
    `${SHARED} variant=slow-image`,
    '',
    'quiet; save nn1 20; for 0s: switchover nn2; undo save nn1 20; undo quiet',
  ),
  ...Object.entries(UNREACHABLE).map(([variant, name]) =>
    row(
      `${name}, and the host has no network for 30 s`,
      `${SHARED} variant=${variant}`,
      'failover=allowed',
      outage('host1', 30),
    ),
  ),
]
