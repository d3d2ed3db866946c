import { afterAll, expect, test } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import { startClientAgent } from '../../../support/client-agent.ts'
import { hasKdc, Kdc, REALM } from '../../../support/kdc.ts'
import { Namespace, NETWORK } from '../../../support/namespace.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { writeSite } from '../../../support/site.ts'

const teardown = new Teardown()
afterAll(() => teardown.run())

// Kerberos and the table of sockets share the native module koffi.
test.runIf(hasKdc() && process.getuid?.() === 0)(
  'the client agent starts with a keytab, even while it cannot reach the KDC',
  async () => {
    const { path, remove } = temporaryDirectory('client-agent')
    teardown.add(remove)
    const kdc = await Kdc.start(path, teardown)
    writeSite(path, {
      core: { 'hadoop.security.authentication': 'kerberos' },
      hdfs: {
        'dfs.namenode.rpc-address.mycluster.nn1': '127.0.0.1:8020',
        'dfs.namenode.rpc-address.mycluster.nn2': '127.0.0.1:8021',
        'dfs.namenode.kerberos.principal': `nn/_HOST@${REALM}`,
        'baton.client-agent.keytab.file': kdc.keytab('baton/localhost'),
        'baton.client-agent.kerberos.principal': `baton/localhost@${REALM}`,
      },
    })
    const host = await Namespace.create(NETWORK, 'ip link set lo up')
    teardown.add(() => host.close())
    const onHost = command => host.command(command)

    const agent = await startClientAgent(teardown, { onHost, configuration: path, logs: path })

    expect(agent.log).toContain('KDC')
    expect(await agent.stop()).toBe(0)
  },
)
