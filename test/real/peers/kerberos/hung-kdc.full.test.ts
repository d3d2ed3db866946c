/** Runs each daemon while it gets no tickets. Needs no Java. */
import { existsSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, test } from 'vitest'
import { canConnect, freePorts, run, Teardown, until } from '../../../support/child.ts'
import { clientFile, hasKdc, REALM, startHungKdc } from '../../../support/kdc.ts'
import { startRealm } from '../../../support/kerberos-cluster.ts'
import { BATON, temporaryDirectory } from '../../../support/paths.ts'
import { writeSite } from '../../../support/site.ts'
import { startCoordination } from '../../../support/zookeeper.ts'

const teardown = new Teardown()
afterEach(() => teardown.run())

test.skipIf(!hasKdc())(
  'while the only KDC hangs, daemons open their ports and can stop, and report that until it is back',
  async () => {
    const { path, remove } = temporaryDirectory('hung-kdc')
    teardown.add(remove)
    const { kdc, keytabs, jaas } = await startRealm(teardown)
    // Baton also reads the JVM's flags, which name the working KDC and the JAAS file.
    delete process.env['JAVA_TOOL_OPTIONS']
    const hung = await startHungKdc()
    teardown.add(hung.close)
    const place = { directory: join(path, 'zookeeper'), teardown }
    const { connectString } = await startCoordination('baton', place)
    const [zkfc, metrics, journal, web, rpc, client, ...peers] = await freePorts(10)
    writeSite(path, {
      core: { 'hadoop.security.authentication': 'kerberos', 'ha.zookeeper.quorum': connectString },
      hdfs: {
        'dfs.ha.namenode.id': 'nn1',
        'dfs.ha.fencing.methods': 'shell(/bin/true)',
        'baton.zkfc.state-dir': path,
        'baton.zkfc.http-address': `127.0.0.1:${metrics}`,
        'dfs.namenode.rpc-address.mycluster.nn1': `127.0.0.1:${rpc}`,
        'dfs.namenode.rpc-address.mycluster.nn2': `127.0.0.2:${rpc}`,
        'dfs.namenode.http-address.mycluster.nn1': `127.0.0.1:${rpc}`,
        'dfs.namenode.http-address.mycluster.nn2': `127.0.0.2:${rpc}`,
        'dfs.namenode.shared.edits.dir': `qjournal://127.0.0.1:${journal}/mycluster`,
        'dfs.ha.zkfc.port.mycluster.nn2': String(rpc),
        'dfs.ha.zkfc.port.mycluster.nn1': String(zkfc),
        'dfs.journalnode.edits.dir': join(path, 'edits'),
        'dfs.journalnode.rpc-address': `127.0.0.1:${journal}`,
        'dfs.journalnode.http-address': `127.0.0.1:${web}`,
        'dfs.namenode.kerberos.principal': `nn/_HOST@${REALM}`,
        'dfs.namenode.keytab.file': keytabs.nn,
        'dfs.journalnode.kerberos.principal': `jn/_HOST@${REALM}`,
        'dfs.journalnode.keytab.file': keytabs.jn,
      },
    })
    mkdirSync(join(path, 'edits/mycluster/current'), { recursive: true })
    const version = 'namespaceID=1 clusterID=c cTime=0 storageType=JOURNAL_NODE layoutVersion=-67'
    writeFileSync(join(path, 'edits/mycluster/current/VERSION'), version.replaceAll(' ', '\n'))
    const zooCfg = `tickTime=1000 initLimit=5 syncLimit=5 dataDir=${path} admin.enableServer=false
      clientPort=${client} clientPortAddress=127.0.0.1 java.security.auth.login.config=${jaas}
      quorum.auth.enableSasl=true quorum.auth.learnerRequireSasl=true
      quorum.auth.learner.saslLoginContext=Server quorum.auth.server.saslLoginContext=Server
      server.1=localhost:${peers[0]}:${peers[1]} server.2=localhost:${peers[2]}:${peers[3]}`
    writeFileSync(join(path, 'zoo.cfg'), zooCfg.replaceAll(/\s+/g, '\n'))
    writeFileSync(join(path, 'myid'), '1\n')
    const baton = [...BATON, '--conf', path]
    expect((await run([...baton, 'zkfc', '-formatZK', '-nonInteractive'])).exitCode).toBe(0)

    const env = { KRB5_CONFIG: join(path, 'krb5.conf') }
    writeFileSync(env.KRB5_CONFIG, clientFile(hung.port))
    const start = (name, command) =>
      teardown.start({ name, command, logFile: join(path, `${name}.log`), env })
    const startAll = async (round, ports, options = []) => {
      const watch = [
        start(`zkfc${round}`, [...baton, ...options, 'zkfc']),
        start(`journalnode${round}`, [...baton, 'journalnode']),
        start(`server${round}`, [...BATON, 'server', join(path, 'zoo.cfg')]),
      ]
      for (const port of ports)
        await until('it listens', () => canConnect('127.0.0.1', port), { watch })
      return watch
    }

    // This controller needs a ticket for ZooKeeper, so it opens only its HTTP port.
    const withJaas = ['-D', `java.security.auth.login.config=${jaas}`]
    const waiting = await startAll(1, [metrics, journal, client], withJaas)
    await Promise.all(waiting.map(daemon => daemon.stop()))
    expect(waiting.map(({ exitCode }) => exitCode)).toEqual([0, 0, 0])
    for (const { log } of waiting) expect(log).not.toContain('Cannot contact any KDC')

    const daemons = await startAll(2, [zkfc, metrics, journal, web, client])
    const library = join(process.env['LD_LIBRARY_PATH'] ?? '', 'libkrb5.so.3')
    const expected = existsSync(library) ? realpathSync(library) : 'libkrb5.so.3'
    for (const { pid } of daemons)
      expect(readFileSync(`/proc/${pid}/maps`, 'utf8')).toContain(expected)

    const gauge = async url =>
      /^\w+_tickets_overdue\S* (\d)$/m.exec(
        await (await fetch(`http://127.0.0.1:${url}`)).text(),
      )?.[1]
    const report = async () => {
      const servers = `ha.zookeeper.quorum=${connectString},127.0.0.1:${client}`
      const { stdout } = await run([...baton, '-D', servers, 'status', '--json'])
      const [{ findings }] = JSON.parse(stdout).nameservices
      const found = findings.filter(({ rule }) => rule === 'tickets-overdue')
      return [
        await gauge(`${metrics}/metrics`),
        await gauge(`${web}/prom?user.name=nn`),
        ...found.map(({ about }) => about),
      ]
    }
    const patience = { timeout: 90_000, interval: 3_000 }
    await expect
      .poll(report, patience)
      .toEqual([
        '1',
        '1',
        expect.stringContaining('nn1'),
        `127.0.0.1:${journal}`,
        `127.0.0.1:${client}`,
      ])
    for (const { log } of daemons) expect(log).toContain('no new Kerberos tickets')
    writeFileSync(env.KRB5_CONFIG, readFileSync(kdc.configuration))
    hung.close()
    await expect.poll(report, patience).toEqual(['0', '0'])
  },
)
