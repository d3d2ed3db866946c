import { OpCode } from '@baton/jute'
import { expect, test } from 'vitest'
import { createBody, readBody, withServing } from '../../test/support/serving-world.ts'
import { ASKED_OF_MNTR, ASKED_OF_PROMETHEUS } from '../../test/support/asked-metrics.ts'
import { nodeProcessFacts } from '../node/node-process-facts.ts'
import { monitorValues } from './monitor-values.ts'
import { answerWeb } from './prometheus.ts'

test('/metrics has the names and values of mntr, and /health/ready shows whether the server is serving and its disk answers', () =>
  withServing(async world => {
    const ask = path => answerWeb(path, () => world.server.status())
    expect(ask('/health/ready').status).toBe(503)
    world.follow({ auto: true })
    await world.session()
    expect(ask('/health/ready')).toEqual({ status: 200, text: 'follower\n' })
    const { text } = ask('/metrics')
    expect(text).toContain('# TYPE global_sessions gauge\nglobal_sessions 1\n')
    expect(text).toContain('baton_server_state{state="follower"} 1\n')
    const hung = () => ({ ...world.server.status(), isDiskHung: true })
    expect(answerWeb('/health/ready', hung).status).toBe(503)
    expect(answerWeb('/metrics', hung).text).toContain('\nbaton_server_disk_hung 1\n')
    expect(ask('/other').status).toBe(404)
  }))

const METRIC = /^(\w+)(\{\w+="[^"]+"(,\w+="[^"]+")*\})? (-?[\d.]+(e[+-]?\d+)?|NaN)$/

test("the server exports every metric that ZooKeeper's alert rules, Grafana's dashboard and Zabbix use", () =>
  withServing(async world => {
    world.lead(2 ** 32, request => world.commit(request))
    const client = await world.session()
    await client.call(OpCode.create, createBody('/app'))
    for (const path of ['/app', '/']) await client.call(OpCode.getData, readBody(path))
    // In a real leader, the Zab driver records these values.
    const { ackLatency, learnerPackets } = world.server.metrics
    for (const one of [ackLatency, learnerPackets]) one.of('2').add(1)
    const status = () => ({
      ...world.server.status(),
      openFiles: nodeProcessFacts.openFiles(),
      processMetrics: nodeProcessFacts.metrics(),
    })
    const lines = answerWeb('/metrics', status).text.trim().split('\n')
    const samples = lines.filter(line => !line.startsWith('#'))
    expect(samples.filter(line => !METRIC.test(line))).toEqual([])
    const served = new Set(samples.map(line => METRIC.exec(line)?.[1]))
    expect(ASKED_OF_PROMETHEUS.filter(name => !served.has(name))).toEqual([])
    expect(samples.filter(line => line.includes('key=""'))).toEqual([])
    const told = new Set(monitorValues(status()).map(({ name }) => name))
    expect(ASKED_OF_MNTR.filter(name => !told.has(name))).toEqual([])
  }))
