import { expect, test } from 'vitest'
import { findRequestLog } from './request-log.ts'

const STOCK =
  'log4j.rootLogger=${hadoop.root.logger}\n#log4j.logger.http.requests.namenode=INFO,A\n'

test.each([
  ['3.4.3', STOCK, 1],
  ['4.0.0', STOCK, 1],
  ['3.3.6', STOCK, 0],
  ['3.4.3', '', 0],
  ['3.4.3', 'log4j.rootLogger=WARN,c', 0],
  ['3.4.3', `${STOCK} log4j.logger.http.requests = warn\r\n`, 0],
  ['3.4.3', STOCK.replace('#', ''), 0],
  ['3.4.3', `${STOCK}log4j.logger.http.requests.datanode=WARN`, 1],
])(
  'Hadoop %s with the log4j.properties %j gets %i notices about http.requests',
  (version, log4j, count) => {
    const statuses = [{ nameNodes: [{ software: { implementation: 'java', version } }] }]
    expect(findRequestLog({ site: { directory: '/conf' }, statuses, log4j })).toHaveLength(count)
  },
)
