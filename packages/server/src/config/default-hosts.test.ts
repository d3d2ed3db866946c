import { expect, test } from 'vitest'
import { parseZooCfg } from './config.ts'
import { withMyId } from './my-id.ts'

const MEMBER = 'initLimit=5\nsyncLimit=2\nserver.2=b:1:2\nserver.3=c:1:2\nserver.1=a:1:2'

test.each([
  [`${MEMBER};2181`, ['a', 'localhost']],
  [`${MEMBER};127.0.0.1:2181`, ['a', '127.0.0.1', 'localhost']],
  [`${MEMBER};front:2181`, ['front', 'a', 'localhost']],
  [`${MEMBER};0.0.0.0:2181`, ['0.0.0.0']],
  [`${MEMBER};127.0.0.1:2181\nquorumListenOnAllIPs=true`, ['0.0.0.0']],
  ['clientPort=2181', ['localhost']],
  ['clientPort=2181\nclientPortAddress=front', ['front', 'localhost']],
  ['clientPort=2181\nclientPortAddress=127.0.0.1', ['0.0.0.0']],
])(
  'the address of the plain client port never removes an address from the TLS port or the metrics port: %j',
  (lines, hosts) => {
    const { defaultHosts } = withMyId(parseZooCfg(`dataDir=/data\n${lines}`, 'zoo.cfg'), 1)
    expect([...new Set(defaultHosts)]).toEqual(hosts)
  },
)

test('a server warns if its metrics are open to other hosts while its client port is not', () => {
  const lines = 'dataDir=/d\nclientPort=2181\nclientPortAddress=127.0.0.1\n'
  const metrics = `${lines}metricsProvider.className=a.PrometheusMetricsProvider\n`
  const warnings = text => parseZooCfg(text, 'zoo.cfg').warnings
  expect(warnings(metrics)).toEqual([expect.stringContaining('metrics port is open')])
  expect(warnings(`${metrics}metricsProvider.httpHost=0.0.0.0`)).toEqual([])
  expect(warnings(lines)).toEqual([])
})
