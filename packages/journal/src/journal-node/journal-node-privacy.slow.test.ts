import { Configuration, IpcClient, QJournalProtocol } from '@baton/hadoop'
import { silentLogger } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, onTestFinished, test, vi } from 'vitest'
import { openLargeBatches } from '../../../../test/bench/journal-load.ts'
import { temporaryDirectory } from '../../../../test/support/paths.ts'
import { kerberosLogIn } from '../../../hadoop/src/security/kerberos-log-in.ts'
import { kerberosServerLogIn } from '../../../hadoop/src/security/kerberos-server-log-in.ts'
import { PlayedGssapi } from '../../../security/test/played-gssapi.ts'
import { loopbackConfig, startTestJournalNode } from '../../test/test-journal-node.ts'

const runtime = { ...createNodeRuntime(), logger: silentLogger }
const identity = { keytab: '/jn.keytab', principal: 'jn/localhost@EXAMPLE.TEST' }
const conf = Configuration.fromEntries([
  ['dfs.journalnode.kerberos.principal', identity.principal],
  ['hadoop.rpc.protection', 'privacy'],
  ['hadoop.security.auth_to_local', 'RULE:[2:$1]'],
])

test('a lease probe is answered while a large batch is still being decrypted', async () => {
  const directory = temporaryDirectory('journal-privacy')
  onTestFinished(directory.remove)
  const gssapi = new PlayedGssapi()
  const serverLogIn = kerberosServerLogIn({ conf, gssapi, identity, logger: silentLogger })
  const logIn = kerberosLogIn({
    runtime,
    conf,
    gssapi: new PlayedGssapi(),
    credential: 'ticketCache',
  })
  const kerberos = { serverLogIn, logIn, whyOverdue: () => undefined }
  const node = await startTestJournalNode({
    runtime,
    config: loopbackConfig(directory.path),
    kerberos,
  })
  onTestFinished(() => node.stop())
  const batches = await openLargeBatches(node.rpcAddress, logIn)
  onTestFinished(() => batches.close())
  const controller = new IpcClient(runtime, { user: 'hdfs', logIn })
  onTestFinished(() => controller.close())

  const [context] = gssapi.contexts
  let finishDecrypting: (() => void) | undefined
  vi.spyOn(context, 'unwrapOnThread').mockImplementation(async token => {
    await new Promise<void>(resolve => (finishDecrypting = resolve))
    return context.unwrap(token)
  })
  const written = batches.write()
  await expect.poll(() => finishDecrypting).toBeDefined()

  const probe = { jid: { identifier: 'large' }, isLeaseProbe: true }
  const { getJournalState } = QJournalProtocol
  const state = await controller.call(node.rpcAddress, getJournalState, probe, { rpcTimeoutMs: 0 })
  expect(state.lastPromisedEpoch).toBe(1)
  finishDecrypting()
  await written
})
