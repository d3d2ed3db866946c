import { Configuration } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { buildQuestion } from './question.ts'

const LIMIT = 'baton.zkfc.hung-namenode.limit.ms'
const REPLACED = 'Expect nn1 to be killed, by fencing or by its own controller'

test.each([
  ['kill', {}, true, 'nn1 gets SIGKILL at once', 'some seconds'],
  ['hang', {}, true, 'The controller of nn1 will kill it after about 45 s', 'about 45 s'],
  ['hang', { [LIMIT]: '12000' }, true, 'will kill it after about 12 s', 'about 12 s'],
  ['hang', { [LIMIT]: '0' }, true, REPLACED, 'about 45 s'],
  ['hang', { 'ha.health-monitor.rpc-timeout.ms': '5000' }, true, 'after about 5 s', 'about 5 s'],
  ['hang', {}, false, REPLACED, 'about 45 s'],
  ['isolate', {}, true, REPLACED, 'about 10 s'],
  ['switchover', {}, true, 'It may be killed if it does not step down', 'less than a second'],
])(
  'the drill %s with %j announces the kill before it asks (kills on a hang: %s)',
  (kind, keys, killsOnHang, kill, outage) => {
    const entries = Object.entries({ 'dfs.ha.fencing.methods': 'sshfence', ...keys })
    const question = buildQuestion({
      ...{ kind, killsOnHang, nameservice: 'ns', from: 'nn1', to: 'nn2' },
      conf: Configuration.fromEntries(entries),
      victims: [{ what: 'the NameNode nn1', pid: 7 }],
    })
    expect(question).toContain(kill)
    expect(question).toContain(`Clients cannot write for ${outage}`)
    expect(question).toMatch(/Go on\?$/)
  },
)
