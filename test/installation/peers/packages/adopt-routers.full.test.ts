/* Follows migrate.md and the section "Routers" of federation.md, with the files of Hadoop's guide. */
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { measureWaits } from '../../../real/lab/routers.ts'
import { Application } from '../../../support/application.ts'
import { Teardown } from '../../../support/child.ts'
import { classesOf, jarsOf } from '../../../support/java.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { SMALL_JVM } from '../../systemd/hadoop-hosts.ts'
import { canBoot, type SystemdHost } from '../../systemd/host.ts'
import { buildDeb } from '../../systemd/packages.ts'
import { activeOf, CONF, eachHost, JavaPair, PATIENTLY, untilPort } from './java-pair.ts'
import { NAMES, writeSite } from './single-namenode.ts'

/** The indexes of the Routers' hosts: of nn1, of a JournalNode, and of no part that Baton replaces. */
const ROUTER_HOSTS = [0, 2, 3]
/** A quiet machine needs under 15 s, and 120 s without the agent. The limit leaves room for a busy one. */
const WAIT_MS_MAX = 30_000

const HDFS = {
  'dfs.nameservices': 'mycluster,fed',
  // Hadoop needs this key on a host whose address is in both nameservices.
  'dfs.nameservice.id': 'mycluster',
  'dfs.ha.namenodes.fed': ROUTER_HOSTS.map(at => `r${at + 1}`).join(),
  ...Object.fromEntries(
    ROUTER_HOSTS.map(at => [`dfs.namenode.rpc-address.fed.r${at + 1}`, `${NAMES[at]}:8888`]),
  ),
  'dfs.client.failover.proxy.provider.fed':
    'org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider',
  'hadoop.proxyuser.hdfs.hosts': '*',
  'hadoop.proxyuser.hdfs.users': '*',
}
const ROUTER_KEYS = {
  'hadoop.zk.address': NAMES.slice(0, 3)
    .map(name => `${name}:2181`)
    .join(),
  'dfs.federation.router.default.nameserviceId': 'mycluster',
  'dfs.federation.router.monitor.namenode': 'mycluster.nn1,mycluster.nn2',
  'dfs.federation.router.monitor.localnamenode.enable': 'false',
  'dfs.federation.router.safemode.enable': 'false',
  'dfs.federation.router.http.enable': 'false',
}
const UNIT_FILE = '/usr/lib/systemd/system/hadoop-hdfs-dfsrouter.service'
const unitOf = (command: string): string => `[Service]\nUser=hdfs\nExecStart=${command}\n`
const ROUTER_WORDS = /\b(?:fed|r[134])\b/

test.runIf(canBoot)(
  "after an adoption, the agents on the Routers' hosts let applications follow a lost host",
  async () => {
    const made = temporaryDirectory('deb')
    const teardown = new Teardown()
    teardown.add(made.remove)
    onTestFinished(() => teardown.run())
    const options = { hasClientHost: true, hdfs: HDFS, prepare: installRouter }
    const pair = await JavaPair.start(await buildDeb(made.path), 'units', options)
    const [first, second, third, fourth] = pair.hosts.concat(pair.client)
    const routerHosts = [first, third, fourth]
    // This Router is not alone in its unit, so the agent needs the Router's account.
    await third.write(UNIT_FILE, unitOf("/bin/sh -c 'sleep infinity & exec hdfs dfsrouter'"))
    for (const host of routerHosts)
      await host.mustRun('systemctl daemon-reload; systemctl start hadoop-hdfs-dfsrouter')
    await Promise.all(routerHosts.map(host => untilPort(host, 8888)))
    for (const at of ROUTER_HOSTS) {
      const write = `hdfs dfs -mkdir -p hdfs://${NAMES[at]}:8888/served`
      await vi.waitFor(() => pair.as(fourth, write), PATIENTLY)
    }
    const applications = await Promise.all(
      ROUTER_HOSTS.map(at => startApplication(pair, teardown, made.path, at)),
    )

    const nextSteps = await eachHost(pair, 0)
    expect.soft(nextSteps.at(-1)).toMatch(/baton-client-agent/)
    expect(await activeOf(pair)).toBe(1)
    await third.write(
      '/etc/systemd/system/baton-client-agent.service.d/override.conf',
      '[Service]\nUser=hdfs\nGroup=hadoop\n',
    )
    for (const host of routerHosts)
      await host.mustRun('systemctl daemon-reload; systemctl enable --now baton-client-agent')

    await first.mustRun('systemctl enable --now baton-console')
    const baton = async (line: string): Promise<string> => {
      const { exitCode, text } = await first.run(`sudo -u hdfs baton ${line}`)
      process.stderr.write(`$ baton ${line} -> ${exitCode}\n${text}\n`)
      expect.soft(exitCode, `baton ${line}\n${text}`).toBe(0)
      return text
    }
    const consoleStatus = async () =>
      JSON.parse(await first.mustRun('curl -fsS http://127.0.0.1:8490/status.json'))
    expect.soft((await consoleStatus()).nameservices).toMatchObject([{ nameservice: 'mycluster' }])
    for (const line of ['pause --reason test', 'resume'])
      expect.soft(await baton(line)).not.toMatch(ROUTER_WORDS)

    const waitsMs = await measureWaits(applications, () => second.powerOff())
    process.stderr.write(`The applications waited ${waitsMs.join(', ')} ms.\n`)
    expect.soft(Math.max(...waitsMs)).toBeLessThan(WAIT_MS_MAX)
    for (const application of applications) {
      await application.untilRests()
      expect.soft((await application.verify()).lost).toEqual([])
      expect.soft(application.failures()).toEqual([])
    }
    expect.soft(await baton('explain')).not.toMatch(ROUTER_WORDS)

    for (const host of routerHosts) await host.mustRun('systemctl stop hadoop-hdfs-dfsrouter')
    await expect
      .poll(async () => (await consoleStatus()).warnings, { timeout: 60_000, interval: 1000 })
      .toEqual([expect.stringContaining('no Router of fed answers')])
  },
  1_800_000,
)

async function installRouter(host: SystemdHost): Promise<void> {
  await host.copy(jarsOf('hadoop-routers'), '/opt/routers')
  await host.mustRun(`echo 'export HADOOP_CLASSPATH="/opt/routers/*"' >>${CONF}/hadoop-env.sh`)
  await writeSite(host, `${CONF}/hdfs-rbf-site.xml`, ROUTER_KEYS)
  await host.write(UNIT_FILE, unitOf('/usr/bin/hdfs dfsrouter'))
}

/** Starts an application that calls only the Router on the host with the index `at`. */
async function startApplication(pair: JavaPair, teardown: Teardown, logs: string, at: number) {
  const classes = `/opt/application${at}`
  await pair.client.copy(classesOf('Application'), classes)
  const java = `java -Xmx128m ${SMALL_JVM} -Dlevel=ERROR -XX:SharedArchiveFile=/opt/hadoop/classes.jsa`
  const path = `/opt/hadoop/lib/*:${CONF}:/opt/hadoop/conf:${classes}`
  const startJava = (program: string, name: string, _host: number, args: string[]) =>
    teardown.start({
      name,
      command: pair.client.command([
        ...`runuser -u hdfs -- ${java} -cp ${path} ${program}`.split(' '),
        ...args,
      ]),
      logFile: join(logs, `${name}.log`),
      stdin: 'pipe',
    })
  return Application.start(
    { startJava },
    {
      name: `behind${at}`,
      host: at,
      settings: { 'fs.defaultFS': 'hdfs://fed', 'dfs.ha.namenodes.fed': `r${at + 1}` },
      works: { directories: 500, renames: 1000, deletes: 1000 },
    },
  )
}
