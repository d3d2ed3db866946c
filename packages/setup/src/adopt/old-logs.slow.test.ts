import { mkdirSync, openSync, closeSync, readdirSync, writeFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { temporaryDirectory } from '../../../../test/support/paths.ts'
import { moveOldLogs } from './old-logs.ts'

const OUTPUT = 'WARN org.apache.hadoop.ha.ShellCommandFencer: /opt/off: + ipmitool -P Pw-77\n'

test("moves only the controller's logs that have the output of a script, and are not in use", async () => {
  const { path, remove } = temporaryDirectory('old-logs')
  onTestFinished(remove)
  const logs = `${path}/my logs`
  mkdirSync(logs)
  const files = {
    'failover.log': OUTPUT,
    'failover.log.1.gz': gzipSync(OUTPUT),
    'failover.log.2': 'INFO nothing was fenced\n',
    'hadoop-hdfs-zkfc-old.out.1': OUTPUT,
    'hadoop-other-zkfc-host.log': OUTPUT,
    'hadoop-hdfs-namenode-host.log': OUTPUT,
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(`${logs}/${name}`, text)
  const inUse = openSync(`${logs}/hadoop-other-zkfc-host.log`)
  onTestFinished(() => closeSync(inUse))

  const said = []
  const run = async ([program, ...words]) => ({ ...(await execa(program, words)), code: 0 })
  const identity = { env: { HADOOP_LOG_DIR: logs, HADOOP_LOGFILE: 'failover.log' } }
  const around = { host: { run }, say: text => said.push(text) }
  await moveOldLogs(around, { part: 'zkfc', identity }, undefined, `${path}/private`)

  expect(readdirSync(`${path}/private`)).toEqual([
    'failover.log',
    'failover.log.1.gz',
    'hadoop-hdfs-zkfc-old.out.1',
  ])
  expect(said).toEqual([
    expect.stringMatching(/^Moved old logs/),
    expect.stringMatching(/^WARNING Move .*hadoop-other-zkfc-host.log away/),
  ])
})
