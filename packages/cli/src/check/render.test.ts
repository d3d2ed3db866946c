import { expect, test } from 'vitest'
import { render } from './render.ts'

test('the brief form sums up standing advice in one line, and keeps other notices', () => {
  const notice = { severity: 'notice', key: '', files: [], remedy: 'act' }
  const findings = [
    { ...notice, rule: 'request-log', why: 'it logs requests', topic: 'the request log' },
    { ...notice, rule: 'paused', why: 'it is paused' },
  ]
  const clients = [{ nameservice: 'c', waitMs: 9e5, beforeHadoop34Ms: 9e5, withAgentMs: 2e4 }]
  const report = { sites: [], servers: [], daemons: [], boot: [], findings, clients }
  const page = { columns: 200, hasColours: false }
  const brief = render(report, page, true)
  expect(brief).toContain('--verbose has advice on the request log, and on the wait of clients\n')
  expect(brief).toContain('NOTICE it is paused')
  expect(brief).not.toMatch(/ADVICE|it logs requests/)
  expect(render(report, page, false)).toMatch(/^ADVICE.*it logs requests.*it is paused/s)
})
