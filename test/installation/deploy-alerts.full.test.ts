/* Gives written series to Prometheus's own test tool. `test/real/peers/console` uses real metrics. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { ROOT, temporaryDirectory } from '../support/paths.ts'

const HEALTHY = 'namenode_health state="healthy"'
const WAITS = 'election_role state="standby"'
const DOWN = {
  namenode_active: 0,
  lock_held: 0,
  can_take_over: 0,
  session_connected: 0,
  [HEALTHY]: 0,
}
const UP = { ...DOWN, session_connected: 1, [HEALTHY]: 1 }
const ACTIVE = { ...UP, namenode_active: 1, lock_held: 1 }
const STANDBY = { ...UP, can_take_over: 1, paused: 0, [WAITS]: 1 }
const OBSERVER = { ...UP, session_connected: 0, namenode_observer: 1 }
const STARTING = { ...DOWN, 'namenode_health state="initializing"': 1 }
const LOST = { up: 0 }
const sees = (id, state, value = 1) => ({
  [`other_namenode target="${id}",state="${state}"`]: value,
})
const activated = cause => ({ [`failovers_total result="success",cause="${cause}"`]: '0x10 1' })
const failedFences = values => ({ 'fences_total target="nn1",result="failure"': values })
const SEES_ACTIVE = sees('nn1', 'active')
const SEES_NONE = sees('nn1', 'active', 0)

/** The situation, the metrics of each of Baton's controllers, and the alerts that fire. */
const CASES = [
  ['the first start', { nn1: { ...ACTIVE, ...activated('start') }, nn2: STANDBY }, []],
  ['only the active has Baton', { nn1: ACTIVE }, []],
  ['only the standby has Baton', { nn2: { ...STANDBY, ...SEES_ACTIVE } }, []],
  ['only the Observer has Baton', { nn3: { ...OBSERVER, ...SEES_ACTIVE } }, []],
  [
    'only the standby lacks Baton',
    { nn1: ACTIVE, nn3: { ...OBSERVER, ...sees('nn2', 'standby') } },
    [],
  ],
  ['a failover', { nn1: { ...ACTIVE, ...activated('automatic') }, nn2: STANDBY }, ['Failover']],
  [
    'the first fence fails',
    { nn2: { ...STANDBY, ...SEES_NONE, ...failedFences('0x12 1') } },
    ['NoActiveNameNode', 'FencingFails'],
  ],
  ['the standby with Baton is down', { nn2: { ...DOWN, ...SEES_ACTIVE } }, ['NameNodeNotWell']],
  [
    'the standby is unfit',
    { nn1: ACTIVE, nn2: UP, nn3: { ...OBSERVER, ...sees('nn2', 'standby') } },
    ['NoStandby'],
  ],
  [
    "Hadoop's controller holds the lock in vain",
    { nn2: { ...STANDBY, ...SEES_NONE } },
    ['NoActiveNameNode'],
  ],
  ['only the Observer is left', { nn3: { ...OBSERVER, ...SEES_NONE } }, ['NoActiveNameNode']],
  [
    'both NameNodes are down',
    { nn1: DOWN, nn2: DOWN },
    ['NoActiveNameNode', 'NameNodeNotWell', 'NoStandby'],
  ],
  [
    'the ensemble is down',
    { nn1: { ...ACTIVE, session_connected: 0 } },
    ['CoordinationServiceAway'],
  ],
  [
    'the controllers start while the ensemble is down',
    { nn1: STARTING, nn2: { ...STARTING, ...SEES_ACTIVE } },
    ['CoordinationServiceAway', 'NameNodeNotWell', 'NoStandby'],
  ],
  [
    'failovers are paused, and the active host is lost',
    { nn1: LOST, nn2: { ...STANDBY, ...SEES_NONE, can_take_over: 0, paused: 1 } },
    ['NoActiveNameNode', 'ControllerDown'],
  ],
]

function seriesOf(controllers, cluster) {
  return Object.entries(controllers).flatMap(([id, metrics]) =>
    Object.entries({ up: 1, ...metrics }).map(([signature, value]) => {
      const [name, labels = ''] = signature.split(' ')
      const series =
        name === 'up'
          ? `up{${cluster}job="baton-zkfc",instance="${id}"}`
          : `baton_zkfc_${name}{${cluster}instance="${id}",nameservice="c",namenode="${id}",${labels}}`
      return { series, values: `${value}x20` }
    }),
  )
}

/** Returns a test of promtool. `clusters` has a case for each set of labels. */
function testOf(clusters) {
  const entries = Object.entries(clusters)
  return {
    name: entries.map(([, [name]]) => name).join(', beside '),
    interval: '1m',
    input_series: entries.flatMap(([cluster, [, controllers]]) => seriesOf(controllers, cluster)),
    promql_expr_test: [
      {
        expr: 'group by (cluster, alertname) (ALERTS{alertstate="firing"})',
        eval_time: '15m',
        exp_samples: entries.flatMap(([cluster, [, , alerts]]) =>
          alerts.map(alert => ({ labels: `{${cluster}alertname="Baton${alert}"}`, value: 1 })),
        ),
      },
    ],
  }
}

const NEIGHBORS = [
  ['a healthy cluster', { nn1: STANDBY, nn2: ACTIVE }, []],
  ['a paused cluster', { nn1: { ...ACTIVE, paused: 1 }, nn2: LOST }, ['ControllerDown']],
]
const ALONE = CASES.map(one => testOf({ '': one }))
const BESIDE_OTHERS = CASES.flatMap(one =>
  NEIGHBORS.map(other => testOf({ 'cluster="east",': one, 'cluster="west",': other })),
)
const OBSERVES = { ...OBSERVER, ...SEES_ACTIVE, ...sees('nn2', 'standby') }
/** The Observers beside nn1, and those beside nn2. */
const OBSERVERS = [
  [{}, {}],
  [{ nn3: OBSERVES }, {}],
  [{ nn3: OBSERVES }, { nn4: OBSERVES }],
]
/** One cluster whose controllers have different labels. Its alerts have no `cluster`. */
const SPLIT = [
  ['a split, healthy cluster', STANDBY, []],
  ['a split cluster with two active NameNodes', ACTIVE, ['TwoActiveNameNodes', 'NoStandby']],
  ['a split cluster with a partition', { ...STANDBY, ...SEES_NONE }, []],
  ['a split cluster with an unfit standby', UP, ['NoStandby']],
  ['a split cluster whose standby has no session', { ...UP, session_connected: 0 }, ['NoStandby']],
].flatMap(([name, nn2, alerts]) =>
  OBSERVERS.map(([east, west]) =>
    testOf({
      '': [name, {}, alerts],
      'cluster="east",': ['nn1', { nn1: ACTIVE, ...east }, []],
      'cluster="west",': ['nn2', { nn2: { ...SEES_ACTIVE, ...nn2 }, ...west }, []],
    }),
  ),
)
const ONLY_AT_FIRST = '0 stale _'
const EARLIER = { namenode_active: ONLY_AT_FIRST }
const askedEarlier = id => ({ ...LOST, ...EARLIER, ...sees(id, 'standby', ONLY_AT_FIRST) })
/** Only the controllers that are down have asked across the split. */
const SPLIT_AND_DOWN = testOf({
  '': ['two active NameNodes, and two lost hosts', {}, ['TwoActiveNameNodes', 'NoStandby']],
  'cluster="east",': ['nn1', { nn1: ACTIVE, nn3: askedEarlier('nn2') }, ['ControllerDown']],
  'cluster="west",': ['nn2', { nn2: ACTIVE, nn4: askedEarlier('nn1') }, ['ControllerDown']],
})
const CUT_OFF = { nn2: { ...STANDBY, ...SEES_NONE } }
const SPLIT_IN_PARTITION = [
  [
    ['a lost host', { nn1: ACTIVE, nn3: { ...LOST, ...EARLIER } }, ['ControllerDown']],
    ['a standby that is cut off', CUT_OFF, []],
  ],
  [
    ['an active NameNode with a new label', { nn1: ACTIVE }, []],
    ['a standby that is cut off', { ...CUT_OFF, nn1: { ...EARLIER, up: '1 stale _' } }, []],
  ],
].map(([east, west]) => testOf({ 'cluster="east",': east, 'cluster="west",': west }))
const MIGRATING = ['a cluster in migration', { nn1: ACTIVE }, []]
const UNFIT = [
  "a cluster with an unfit standby, and a lost one that has Hadoop's controller",
  { nn1: ACTIVE, nn2: { ...UP, ...SEES_ACTIVE, ...sees('nn3', 'standby', 0) } },
  ['NoStandby'],
]
const STUCK = [
  "a cluster whose lock Hadoop's controller holds in vain",
  { nn2: { ...STANDBY, ...SEES_NONE } },
  ['NoActiveNameNode'],
]
const OTHER_IDS = ['a cluster with other ids', { nn7: ACTIVE, nn8: STANDBY }, []]
/** Two clusters that could be taken for a split one, because a controller is missing. */
const NOT_SPLIT = [
  [MIGRATING, MIGRATING],
  [
    ['a cluster with other ids', { nn8: ACTIVE, nn9: { ...LOST, ...EARLIER } }, ['ControllerDown']],
    NEIGHBORS[0],
  ],
  [
    [
      "a cluster with other ids, one of which has Hadoop's controller",
      { nn7: ACTIVE, nn8: { ...STANDBY, ...sees('nn7', 'active'), ...sees('nn9', 'standby') } },
      [],
    ],
    NEIGHBORS[0],
  ],
  [STUCK, OTHER_IDS],
  [
    STUCK,
    [
      'a cluster that has lost its standby',
      { nn1: ACTIVE, nn2: { ...LOST, ...EARLIER } },
      ['ControllerDown'],
    ],
  ],
  [
    [
      'a cluster whose standby does not take over from a lost host',
      { nn1: { ...LOST, ...EARLIER }, nn2: { ...STANDBY, ...SEES_NONE } },
      ['NoActiveNameNode', 'ControllerDown'],
    ],
    MIGRATING,
  ],
  [STUCK, ['a cluster with the same ids', { nn1: ACTIVE, nn2: STANDBY }, []]],
  [UNFIT, ['a cluster of three', { nn1: ACTIVE, nn2: STANDBY, nn3: STANDBY }, []]],
  [
    UNFIT,
    [
      'a cluster with other ids in migration',
      { nn8: { ...STANDBY, ...sees('nn7', 'active') } },
      [],
    ],
  ],
].map(([east, west]) => testOf({ 'cluster="east",': east, 'cluster="west",': west }))
const UNLABELED = {
  nn1: EARLIER,
  nn2: { ...EARLIER, ...sees('nn3', 'standby', ONLY_AT_FIRST) },
}
/** The label was added while nn3 was down. Its controller reported only before that, or only later. */
const LABELED_LATER = [
  [{ ...UNLABELED, nn3: EARLIER }, LOST, ['ControllerDown']],
  [UNLABELED, STANDBY, []],
].map(([before, nn3, alerts]) =>
  testOf({
    '': ['a cluster before it had a label', before, []],
    'cluster="east",': [
      'the same cluster now',
      { nn1: ACTIVE, nn2: { ...STANDBY, ...SEES_ACTIVE, ...sees('nn3', 'standby', 0) }, nn3 },
      alerts,
    ],
    'cluster="west",': OTHER_IDS,
  }),
)

test.each([
  ['are silent on healthy clusters, and fire in outages', ALONE],
  [
    'keep clusters apart whose nameservices have the same name',
    [...BESIDE_OTHERS, ...NOT_SPLIT, ...LABELED_LATER],
  ],
  [
    'compare controllers that have different values of the label cluster',
    [...SPLIT, SPLIT_AND_DOWN, ...SPLIT_IN_PARTITION],
  ],
])('the sample alerts %s', async (_, tests) => {
  const { path, remove } = temporaryDirectory('alert-rules')
  onTestFinished(remove)
  const file = join(path, 'tests.yml')
  const rules = join(ROOT, 'deploy/monitoring/baton-alerts.yml')
  writeFileSync(file, JSON.stringify({ rule_files: [rules], tests }))
  const { exitCode, all } = await execa('promtool', ['test', 'rules', file], {
    reject: false,
    all: true,
  })
  expect(exitCode, all).toBe(0)
})
