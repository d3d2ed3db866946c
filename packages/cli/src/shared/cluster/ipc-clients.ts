import { IpcClient, openKerberosLogIn, type Configuration } from '@baton/hadoop'
import { userName, type CliIo } from '../io/cli-io.ts'
import type { Login } from './command-login.ts'

/**
 * Returns a factory for Hadoop RPC clients that authenticate with a login of the command. The
 * caller must close each client. `callerContext` appears in the servers' logs. Rejects with
 * `ConfigurationError` or `GssError`.
 */
export async function ipcClients(
  io: CliIo,
  conf: Configuration,
  { credential }: Login,
  callerContext = 'CLI',
): Promise<() => IpcClient> {
  const runtime = await io.runtime()
  const logIn = await openKerberosLogIn({ conf, runtime, credential })
  const who = { user: userName(io), callerContext, ...(logIn && { logIn }) }
  return () => new IpcClient(runtime, who)
}
