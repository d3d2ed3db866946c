/**
 * A real cluster that stalls on demand. Its NameNodes ask an LDAP server for groups with Hadoop's own
 * mapping, and write their audit log into a pipe with log4j's own appender.
 */
import { openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, Socket } from 'node:net'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { IpcClient, unlessOfPeer } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { freePorts, mustRun } from '../../../support/child.ts'
import { HadoopCluster, nameNodeLogIn } from '../../../support/hadoop-cluster.ts'
import { jarsOf } from '../../../support/java.ts'
import {
  kerberosSite,
  startKerberosCluster,
  startRealm,
} from '../../../support/kerberos-cluster.ts'
import { getFileInfo, mkdirs } from '../../../support/name-node-probe.ts'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'

export const HEAVY_USER = '<b>etl\u001b[2J'
const runtime = createNodeRuntime()

const log4j = pipe => `log4j.rootLogger=INFO,c
log4j.appender.c=org.apache.log4j.ConsoleAppender
log4j.appender.c.layout=org.apache.log4j.SimpleLayout
log4j.logger.org.apache.hadoop.hdfs.server.namenode.FSNamesystem.audit=INFO,a
log4j.additivity.org.apache.hadoop.hdfs.server.namenode.FSNamesystem.audit=false
log4j.appender.a=org.apache.log4j.FileAppender
log4j.appender.a.File=${pipe}
log4j.appender.a.layout=org.apache.log4j.SimpleLayout
`

export async function startStallingCluster(teardown, setup) {
  const { release, javaHome, javaFlags, hasPorts, hasKerberos, controller = 'baton' } = setup
  const { path: folder, remove } = temporaryDirectory('stalls')
  teardown.add(remove)
  const [ldapPort, ...ports] = await freePorts(5)

  let heldLookups: Socket[] | undefined
  const ldap = createServer(socket => heldLookups?.push(socket.unref()) ?? socket.destroy())
  ldap.listen(ldapPort, '127.0.0.1')
  teardown.add(() => void ldap.close())

  const pipe = join(folder, 'audit')
  await mustRun(['mkfifo', pipe])
  const audit = new Socket({ fd: openSync(pipe, 'r+') }).resume()
  teardown.add(() => audit.destroy())

  const source = join(ROOT, 'test/real/peers/java/StallingAttributes.java')
  const jars = `${jarsOf(release ? `hadoop@${release}` : 'hadoop')}/*`
  await mustRun(['javac', '--release', '8', '-proc:none', '-cp', jars, '-d', folder, source])

  const news = join(folder, 'news')
  const addresses = ['servicerpc', 'lifeline.rpc']
    .flatMap(kind => ['nn1', 'nn2'].map(id => `dfs.namenode.${kind}-address.mycluster.${id}`))
    .map((key, at) => [key, `127.0.0.1:${ports[at]}`])
  const users = [userInfo().username, 'hdfs', 'dr.who', 'app']
  const { PATH } = process.env
  if (javaHome) process.env.PATH = `${javaHome}/bin:${PATH}`
  teardown.add(() => (process.env.PATH = PATH))
  const options = {
    ...{ teardown, release, javaFlags },
    journalNodes: ['baton', 'baton', 'baton'],
    coordination: 'baton',
    launcher: () => ['env', '_JAVA_OPTIONS=-XX:+UsePerfData'],
    files: {
      'log4j.properties': log4j(pipe),
      'hadoop-metrics2.properties': '*.period=3600\n',
      'StallingAttributes.class': readFileSync(join(folder, 'StallingAttributes.class')),
    },
    core: {
      'hadoop.security.group.mapping': 'org.apache.hadoop.security.LdapGroupsMapping',
      'hadoop.security.group.mapping.ldap.url': `ldap://127.0.0.1:${ldapPort}`,
      'hadoop.user.group.static.mapping.overrides': users.map(user => `${user}=staff`).join(';'),
      'ha.zookeeper.session-timeout.ms': '30000',
      ...setup.core,
    },
    hdfs: {
      'dfs.namenode.inode.attributes.provider.class': 'StallingAttributes',
      'dfs.qjournal.write-txns.timeout.ms': '120000',
      'baton.zkfc.notify': `printf '%s\\n' "$BATON_NEWS" >> ${news}`,
      ...setup.hdfs,
      ...(hasPorts && Object.fromEntries(addresses)),
    },
  }
  const realm = hasKerberos && (await startRealm(teardown))
  const cluster = realm
    ? (await startKerberosCluster(options, realm)).cluster
    : await HadoopCluster.start(options)
  const logIn = realm && (await nameNodeLogIn(kerberosSite(realm, 'privacy')))
  await cluster.startControllers({ nn1: controller, nn2: controller })
  for (const name of ['/large', '/costly']) await cluster.probe.makeDirectory('nn1', name)

  /** Like the functions below, this starts something, and returns the function that ends it. */
  function keepCalling(id, { user = 'app', method = getFileInfo, path = () => '/', count = 1 }) {
    const client = new IpcClient(runtime, { user, ...(logIn && { logIn }) })
    const address = { host: '127.0.0.1', port: cluster.ports[id].rpc }
    let isOver = false
    const repeat = async () => {
      while (!isOver) {
        const call = client.call(address, method, { path: path() }, { rpcTimeoutMs: 0 })
        if (!(await call.catch(unlessOfPeer))) await sleep(100)
      }
    }
    for (let at = 0; at < count; at++) void repeat()
    return () => {
      isOver = true
      client.close()
    }
  }
  const all = ends => () => ends.forEach(end => end())
  const order = name => {
    writeFileSync(join(cluster.directory, name), '')
    return () => rmSync(join(cluster.directory, name), { force: true })
  }
  const orderJvm = (name, id) => order(`${name}-${cluster.nameNodes.get(id).pid}`)
  let serial = 0
  const writes = { user: userInfo().username, method: mkdirs, path: () => `/new-${serial++}` }

  const begin = {
    groupLookups(id) {
      heldLookups = []
      const answer = () => {
        for (const socket of heldLookups) socket.destroy()
        heldLookups = undefined
      }
      return all([answer, begin.newUsers(id)])
    },
    newUsers: id =>
      all(Array.from({ length: 20 }, () => keepCalling(id, { user: `user${serial++}` }))),
    logging(id) {
      audit.pause()
      return all([() => audit.resume(), keepCalling(id, { count: 40 })])
    },
    // One client leaves most handlers free, so only the lock's queue shows this stall.
    plugIn: id =>
      all([order('lock'), keepCalling(id, { method: mkdirs, path: () => '/large/a', count: 2 })]),
    editLogSync(id) {
      const signal = name => [0, 1].forEach(at => cluster.journalNodes.get(at).child.signal(name))
      signal('SIGSTOP')
      return all([() => signal('SIGCONT'), keepCalling(id, writes)])
    },
    slowCalls: id => keepCalling(id, { user: HEAVY_USER, path: () => '/costly/a/b', count: 900 }),
    fullHeap: id => all([orderJvm('gc', id), orderJvm('heap', id)]),
    nearlyFullHeap: id => orderJvm('heap', id),
  }
  return { cluster, begin, readNews: () => readFileSync(news, 'utf8') }
}
