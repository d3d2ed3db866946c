/**
 * The first half of a server's start after `readZooCfg`: it loads the key stores and keytabs. It
 * opens no port, writes no file and calls no server, so `baton check` runs it too. A new reason to
 * refuse a configuration belongs here or in `config`.
 */
import { DiskError, type Disk } from '@baton/runtime'
import { openSaslAcceptor } from './clients/sasl/sasl-acceptor.ts'
import type { ServerOptions } from './config/server-options.ts'
import { openNetworks } from './network/networks.ts'
import { openQuorumAuth } from './quorum-auth/quorum-auth.ts'

/** Rejects with a message for the operator. The caller must close `quorumAuth`. */
export async function prepareServer({ runtime, config }: ServerOptions) {
  if (!config.dataDirAutocreate) {
    for (const directory of [config.dataDir, config.dataLogDir]) {
      await mustBeThere(runtime.disk, `${directory}/version-2`)
    }
  }
  return {
    networks: await openNetworks(runtime, config),
    saslAcceptor: await openSaslAcceptor({ ...runtime, ...config }),
    quorumAuth: await openQuorumAuth({ ...runtime, config }),
  }
}

/**
 * Throws if the directory is missing. The cause may be an unmounted disk, and the server must not
 * start empty as if it were new.
 */
async function mustBeThere(disk: Disk, path: string): Promise<void> {
  if ((await disk.stat(path)) !== undefined) return
  const remedy = 'create it, or remove datadir.autocreate=false'
  throw new DiskError(
    'ENODATA',
    path,
    `${path} is missing and is not created automatically: ${remedy}`,
  )
}
