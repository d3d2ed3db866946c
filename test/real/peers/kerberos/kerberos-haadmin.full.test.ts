import { join } from 'node:path'
import { Configuration, HAServiceProtocol, implement, IpcServer } from '@baton/hadoop'
import type { CallContext } from '@baton/hadoop'
import { silentLogger } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { kerberosServerLogIn } from '../../../../packages/hadoop/src/security/kerberos-server-log-in.ts'
import { LibGssapi } from '@baton/security'
import { BATON, temporaryDirectory } from '../../../support/paths.ts'
import { run, Teardown } from '../../../support/child.ts'
import type { Ended } from '../../../support/child.ts'
import { HadoopCluster } from '../../../support/hadoop-cluster.ts'
import { hasKdc, Kdc, REALM } from '../../../support/kdc.ts'

/** Uses a real KDC and two real NameNodes without controllers. */
describe.skipIf(!hasKdc())('haadmin with Kerberos', () => {
  const teardown = new Teardown()
  let kdc: Kdc
  let cluster: HadoopCluster
  let superuser: string

  beforeAll(async () => {
    const { path, remove } = temporaryDirectory('kerberos')
    teardown.add(remove)
    kdc = await Kdc.start(path, teardown)
    superuser = kdc.keytab('nn/localhost')
    await kdc.logIn('nn/localhost', superuser)
    cluster = await HadoopCluster.start({
      teardown,
      connectString: 'localhost:1',
      journalNodes: [],
      core: {
        'hadoop.security.authentication': 'kerberos',
        'hadoop.rpc.protection': 'privacy,integrity,authentication',
      },
      hdfs: {
        'dfs.ha.automatic-failover.enabled': 'false',
        'dfs.namenode.shared.edits.dir': `file://${join(path, 'edits')}`,
        'dfs.block.access.token.enable': 'true',
        'dfs.namenode.kerberos.principal': `nn/_HOST@${REALM}`,
        'dfs.namenode.keytab.file': superuser,
      },
    })
  })
  afterAll(() => teardown.run())

  const haadmin = (...args: string[]): Promise<Ended> =>
    run([...BATON, '--conf', cluster.configuration, 'haadmin', ...args])

  test.each(['authentication', 'integrity', 'privacy'])(
    'baton haadmin reads the state of a NameNode with the RPC protection %s',
    async protection => {
      const args = ['-D', `hadoop.rpc.protection=${protection}`, '-getServiceState', 'nn1']
      expect(await haadmin(...args)).toMatchObject({ exitCode: 0, text: 'standby\n' })
    },
  )

  test('baton haadmin makes one NameNode active, and then fails over to the other', async () => {
    expect(await haadmin('-transitionToActive', 'nn1')).toMatchObject({ exitCode: 0, text: '' })
    expect(await haadmin('-failover', 'nn1', 'nn2')).toMatchObject({ exitCode: 0 })
    expect((await haadmin('-getAllServiceState')).stdout).toMatch(/standby *\n.* active *\n$/)
    expect(await haadmin('-checkHealth', 'nn2')).toMatchObject({ exitCode: 0, text: '' })
  })

  test("baton status reads the NameNodes' states, and reports that it has neither a ticket nor a keytab", async () => {
    const status = [...BATON, '--conf', cluster.configuration, 'status']
    const withTicket = await run(status)
    expect(withTicket.stdout).toMatch(
      /^mycluster: nn2 is active\. .*shell\(\/bin\/true\) fences nothing\n/,
    )
    expect(withTicket.exitCode).toBe(1)
    const withoutKeytab = [
      ...status.slice(0, -1),
      '-D',
      'dfs.namenode.keytab.file=/no/such/file',
      'status',
    ]
    const withoutTicket = await run(withoutKeytab, { env: { KRB5CCNAME: '/no/such/cache' } })
    expect(withoutTicket.stdout).toMatch(/^mycluster: it is unknown whether HDFS is available/)
    expect(withoutTicket.exitCode).toBe(3)
  })

  test.each(['authentication', 'privacy'])(
    "Java's haadmin logs in to Baton's RPC server with the protection %s",
    async protection => {
      const conf = Configuration.fromEntries([['hadoop.rpc.protection', protection]])
      const identity = { keytab: superuser, principal: `nn/localhost@${REALM}` }
      const gssapi = await LibGssapi.load()
      const logIn = kerberosServerLogIn({ conf, gssapi, identity, logger: silentLogger })
      const server = new IpcServer(createNodeRuntime(), {
        address: { host: '127.0.0.1', port: 0 },
        logIn,
      })
      teardown.add(() => server.close())
      const callers: CallContext[] = []
      server.register(HAServiceProtocol.name, {
        getServiceStatus: implement(HAServiceProtocol.getServiceStatus, (_request, context) => {
          callers.push(context)
          return { state: 'observer' }
        }),
      })
      const { port } = await server.listen()
      const at = `dfs.namenode.rpc-address.${cluster.nameservice}.nn1=localhost:${port}`
      const args = [
        '-D',
        at,
        '-D',
        `hadoop.rpc.protection=${protection}`,
        '-getServiceState',
        'nn1',
      ]
      const { exitCode, stdout, stderr } = await cluster.haadmin('java', args)
      expect([exitCode, stdout], stderr).toEqual([0, 'observer\n'])
      expect(callers).toMatchObject([{ user: 'nn', principal: `nn/localhost@${REALM}` }])
    },
  )

  test("an unauthorized user and a user without a ticket get Java's error messages", async () => {
    await kdc.logIn('alice', kdc.keytab('alice'))
    const refused = await haadmin('-checkHealth', 'nn1')
    expect(refused).toMatchObject({ exitCode: 255, stdout: '' })
    expect(refused.stderr).toContain(
      'Access denied for user alice. Superuser privilege is required',
    )
    await run(['kdestroy'])
    const unknown = await haadmin('-getServiceState', 'nn1')
    const words =
      'org.apache.hadoop.security.AccessControlException: Client cannot authenticate via:[TOKEN, KERBEROS]'
    expect(unknown).toMatchObject({ exitCode: 255, stdout: '' })
    expect(unknown.stderr).toContain(words)
    const java = await cluster.haadmin('java', ['-getServiceState', 'nn1'])
    expect(java.stderr).toContain(words)
  })
})
