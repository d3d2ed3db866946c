import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { canConnect, freePorts, Teardown, until } from '../../../support/child.ts'
import { HadoopCluster } from '../../../support/hadoop-cluster.ts'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'
import { createSshKey, sshServerCommand } from '../../../support/ssh-server.ts'

/** Returns the lines of output that the README shows for a command. */
function sampleOf(command) {
  const readme = readFileSync(join(ROOT, 'README.md'), 'utf8')
  const [, output] = new RegExp(`^\\$ .*/baton ${command}\n([^$\`]+)`, 'm').exec(readme)
  return output.split('\n').filter(line => line !== '' && line !== '…')
}

test("beside Hadoop's own parts, status and check print what the README shows, and change nothing", async () => {
  const teardown = new Teardown()
  onTestFinished(() => teardown.run())
  const { path: folder, remove } = temporaryDirectory('first-step')
  teardown.add(remove)
  const key = join(folder, 'key')
  const [port] = await freePorts(1)
  await createSshKey(key)
  const sshd = teardown.start({
    name: 'sshd',
    command: sshServerCommand(`127.0.0.1:${port}`, key),
    logFile: join(folder, 'sshd.log'),
  })
  await until('sshd listens', () => canConnect('127.0.0.1', port), { watch: [sshd] })
  const hdfs = {
    'dfs.ha.fencing.methods': `sshfence(:${port})`,
    'dfs.ha.fencing.ssh.private-key-files': key,
    // Our sample file asks for logins, which a site without Baton does not.
    'baton.fencing.ssh.rehearsal': undefined,
    // Otherwise the standby adds transactions of its own, by rolling the log.
    'dfs.ha.log-roll.period': '3600',
  }
  const cluster = await HadoopCluster.start({ teardown, coordination: 'apache', hdfs })
  await cluster.startControllers({ nn1: 'java', nn2: 'java' })

  const readState = async () => {
    const zkcli = (...words) => cluster.baton('zkcli', ['-server', cluster.connectString, ...words])
    const { host, http } = cluster.ports.nn1
    const jmx = await fetch(`http://${host}:${http}/jmx?qry=Hadoop:name=NameNodeInfo,*`)
    return [
      (await zkcli('ls', '-R', '/')).stdout,
      (await zkcli('stat', '/hadoop-ha/mycluster')).stdout,
      (await jmx.json()).beans[0].JournalTransactionInfo,
    ].join('\n')
  }
  const before = await readState()
  expect(before).toMatch(/ActiveBreadCrumb.*pZxid.*LastAppliedOrWrittenTxId/s)
  for (const command of ['status', 'check']) {
    const { text } = await cluster.baton(command, [])
    for (const line of sampleOf(command)) expect(text).toContain(line)
  }
  expect(await readState()).toBe(before)
  expect(sshd.log).not.toContain('Accepted')
})
