import { expect, test } from 'vitest'
import {
  STARTING,
  buildStatus,
  down,
  election,
  knowing,
  knows,
  nameNode,
  noController,
  nobody,
  pause,
  safeModePause,
  tell,
  testSituations,
  well,
} from '../../../../test/status-fixtures.ts'

testSituations({
  'failovers are paused': {
    differs: {
      nameNodes: [
        nameNode('nn1', 'active', knows('nn1', pause)),
        nameNode('nn2', 'standby', knows('nn2', pause)),
      ],
    },
    outcome: 'notReady',
    says: nobody('failovers are paused'),
    finding: 'error paused mycluster',
    advice: /baton resume$/,
  },
  'failovers are paused and no controller is running': {
    differs: {
      nameNodes: [
        nameNode('nn1', 'active', noController),
        nameNode('nn2', 'standby', noController),
      ],
      election: tell({ ...election, pauses: [pause] }),
    },
    outcome: 'notReady',
    says: nobody('failovers are paused'),
    finding: 'error paused mycluster',
  },
  'one standby of two is paused': {
    differs: {
      nameNodes: [
        ...['nn1', 'nn3'].map(id => {
          const state = id === 'nn1' ? 'active' : 'standby'
          return nameNode(id, state, knows(id, { ...pause, namenodeId: 'nn2' }))
        }),
        nameNode('nn2', 'standby', knows('nn2', { ...pause, namenodeId: 'nn2' })),
      ],
    },
    outcome: 'ready',
    says: 'nn1 is active. nn3 can take over',
    finding: 'warning paused nn2',
  },
})

test.each([
  [
    'is stopped',
    noController,
    /Otherwise, on nn1.example.com: .*start.*zkfc.* The pause ends by itself/,
  ],
  ['runs again', knows('nn1', safeModePause), /^wait: .* by itself/],
])(
  'the status warns against ending a pause that protects safe mode if the controller %s',
  (_, controller, remedy) => {
    const nameNodes = [nameNode('nn1', 'active', controller), knowing]
    const { findings } = buildStatus({ ...well, nameNodes })
    expect(findings[0]?.rule).toBe('paused')
    expect(findings[0]?.remedy).toMatch(remedy)
    expect(findings[0]?.never).toContain('baton resume')
    expect(findings.map(found => found.remedy).join()).not.toContain('baton resume')
  },
)

const futurePause = { ...safeModePause, hasFutureBlocks: true }

test('the status promises no takeover during the pause for newer blocks, even if one controller does not know its cause yet', () => {
  const nameNodes = [nameNode('nn1', 'active', knows('nn1', futurePause)), knowing]
  const { findings, verdict } = buildStatus({ ...well, nameNodes })
  expect(findings[0]).toMatchObject({
    rule: 'paused',
    remedy: expect.stringMatching(/^follow the advice on the safe mode of nn1/),
    never: expect.stringContaining('baton resume --force'),
  })
  expect(JSON.stringify(verdict)).not.toContain('nn2 can take over')
})

test.each([
  [
    'the DataNodes have reported',
    {},
    /Stop all DataNodes, and then restart nn1.*nn2.*resume --force/,
  ],
  [
    'no DataNode has reported',
    STARTING,
    /^(?!.*restart).*Stop all DataNodes.*check again.*resume --force.*start the DataNodes/,
  ],
  [
    'no NameNode may become active in safe mode',
    { ...STARTING, health: tell('configured to report UNHEALTHY to ZKFC in Safemode.') },
    /restart nn1.*not-become-active-in-safemode.*false.*resume --force/,
  ],
])(
  'in a pause for newer blocks, the status names steps for right and old files if %s',
  (_, more, steps) => {
    const nameNodes = ['nn1', 'nn2'].map(id =>
      nameNode(id, 'standby', { ...knows(id, futurePause), ...more }),
    )
    const [first] = buildStatus({ ...well, nameNodes }).findings
    expect(first?.remedy).toMatch(/right files now, or still old ones/)
    expect(first?.remedy).toMatch(steps)
  },
)

/** nn1 is the last active NameNode. A state of null means that the NameNode is down. */
function statusWithPauseOf(paused: string, states: readonly (string | null)[]) {
  const nameNodes = states.map((state, at) => {
    const id = `nn${at + 1}`
    const controller = knows(id, { ...pause, namenodeId: paused })
    return state === null ? { ...down(id), ...controller } : nameNode(id, state, controller)
  })
  return buildStatus({ ...well, nameNodes })
}

test.each([
  [['active', null, 'standby']],
  [[null, 'standby', 'standby']],
  [[null, null, 'standby']],
])('the pause of one standby is not blamed if another could take over: %j', states => {
  const { findings, verdict } = statusWithPauseOf('nn3', states)
  expect(verdict.text).not.toContain('paused')
  expect(findings[0]?.remedy).not.toContain('resume')
  expect(findings.find(({ rule }) => rule === 'paused')).toMatchObject({
    severity: 'warning',
    why: expect.stringContaining('Until then nn3 does not take over'),
    remedy: expect.stringMatching(/^once the work is done/),
  })
})

test.each([
  ['the last active NameNode', 'nn1', [null, 'standby', 'standby']],
  ['the only standby', 'nn2', [null, 'standby']],
])('an outage waits for the pause of %s', (_, paused, states) => {
  const { findings } = statusWithPauseOf(paused, states)
  expect(findings[0]?.remedy).toMatch(/^end the pause/)
  expect(findings[1]).toMatchObject({ rule: 'paused', severity: 'error' })
})
