/** Advice for damaged files, which depends on whether other servers have the data. */
import type { ServerConfig } from '../../config/config.ts'
import { DamageError, PersistenceError } from './persistence-error.ts'

type Directories = Pick<ServerConfig, 'dataDir' | 'dataLogDir' | 'quorum'>

/** Appends the advice to the message of a `DamageError`. Other errors are returned unchanged. */
export function withRemedy(error: unknown, config: Directories): unknown {
  if (!(error instanceof DamageError)) return error
  return new PersistenceError(error.path, `${error.found}. ${describeRemedy(config)}`, {
    ...(error.offset === undefined ? {} : { offset: error.offset }),
    cause: error,
  })
}

/**
 * Returns what the operator should do about damaged files. For a member of an ensemble, the advice
 * is never to restore older files or another server's files, because the member would then vote
 * without txns that it has acknowledged.
 */
function describeRemedy({ dataDir, dataLogDir, quorum }: Directories): string {
  const logs = dataLogDir === dataDir ? '' : `, and ${dataLogDir}`
  if (quorum === undefined) {
    return (
      `Restore ${dataDir}${logs} from a backup; starting without these files would lose ` +
      'acknowledged writes'
    )
  }
  return (
    `If a majority of the servers is serving without this one: stop it, empty ${dataDir} ` +
    `except for myid${logs}, and start it; the leader sends it all data. Otherwise leave its ` +
    'files unchanged, because some writes may exist only there'
  )
}
