import { expect, test } from 'vitest'
import { adviseOnSafeMode } from './safe-mode.ts'

/* The messages are those of Hadoop 3.4.3. */
const LACKS_BLOCKS =
  'Safe mode is ON. The reported blocks 13 needs additional 6 blocks to reach the threshold 0.9990 of total blocks 20.'
const REACHED =
  'Safe mode is ON. The reported blocks 20 has reached the threshold 0.9990 of total blocks 20.'
const EXTENSION = `${REACHED} In safe mode extension.`
const LACKS_NODES = `${REACHED} The number of live datanodes 2 needs an additional 1 live datanodes`
const FROM_FUTURE = `${REACHED} Name node detected blocks with generation stamps in future.`
const DISK = 'Safe mode is ON. Resources are low on NN. Please add or free up more resources'

const answered = value => ({ kind: 'answered', value })
const hearing = (count, more = {}) => ({
  dataNodes: { heardCount: count, heardNames: Array.from({ length: count }, String), ...more },
})
const nameNode = (id, message, more) => ({
  ...{ id, host: id, address: `${id}:8020`, health: answered(''), safeMode: answered(message) },
  ...hearing(2),
  ...more,
})
const LEAVE = 'hdfs dfsadmin -fs hdfs://nn2:8020 -safemode leave'

/** Returns the advice for the standby nn2. */
function advise([message, more], [ofActive, moreOfActive] = ['']) {
  const [active, standby] = [
    nameNode('nn1', ofActive, { status: answered({ state: 'active' }), ...moreOfActive }),
    nameNode('nn2', message, { status: answered({ state: 'standby' }), ...more }),
  ]
  return adviseOnSafeMode({ nameNodes: [active, standby] }, standby).remedy
}

test.each([
  [
    'blocks are lost',
    [LACKS_BLOCKS],
    ['', { missingBlockCount: 7 }],
    /^blocks are missing on the 2/,
  ],
  ['DataNodes were removed', [LACKS_NODES], undefined, /min\.datanodes/],
  ['a disk was full', [DISK], undefined, /has room again/],
  ['a disk is full', [DISK, { health: answered('no resources') }], undefined, /free some space/],
  [
    'the DataNodes are too many to be listed',
    [LACKS_BLOCKS, { dataNodes: { heardCount: 300 } }],
    undefined,
    /^wait only while/,
  ],
])('a safe mode has a way out if %s', (_, standby, active, cause) => {
  expect(advise(standby, active)).toMatch(cause)
  expect(advise(standby, active)).toContain(LEAVE)
})

test.each([
  ['the extension runs', [EXTENSION], undefined, /^wait/],
  ['a report is to come', [LACKS_BLOCKS, hearing(2, { unreportedCount: 1 })], undefined, /^wait/],
  ['the active NameNode misses no block', [LACKS_BLOCKS], ['', { missingBlockCount: 0 }], /^wait/],
  ['it hears fewer DataNodes', [LACKS_BLOCKS, hearing(1)], undefined, /connect to nn2:8020/],
  ['DataNodes reach only the other', [LACKS_BLOCKS, hearing(0)], undefined, /^(?!.*start the)/],
  ['no DataNode is heard', [LACKS_BLOCKS, hearing(0)], ['', hearing(0)], /pgrep.*If not, start/],
  ['the active NameNode is starting too', [LACKS_BLOCKS], [LACKS_BLOCKS], /^first follow/],
  ['the active NameNode protects newer blocks', [DISK], [FROM_FUTURE], /^first follow/],
  ['the cause is unknown', ['Safe mode is ON.'], undefined, /^(?!.*wait).*runbook/],
])('nobody is told to leave safe mode if %s', (_, standby, active, advice) => {
  expect(advise(standby, active)).toMatch(advice)
  expect(advise(standby, active)).not.toContain('-safemode')
})
