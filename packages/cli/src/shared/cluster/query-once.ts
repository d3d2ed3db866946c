import type { StatusJson, StallQuery } from '@baton/diagnosis/status'
import { ConfigurationError, GssError, type Configuration } from '@baton/hadoop'
import { LogQuoter } from '@baton/host/logs/log-quoter'
import type { CliIo } from '../io/cli-io.ts'
import { queryStatuses, withWatches } from './watches.ts'

/**
 * Queries the cluster's status once. The findings quote this host's logs. Returns an empty list if the configuration is incomplete or
 * this host cannot use Kerberos.
 */
export async function queryStatusOnce(
  io: CliIo,
  conf: Configuration,
  named: string | undefined,
  stalls?: StallQuery,
): Promise<readonly StatusJson[]> {
  try {
    return await withWatches(io, conf, named, async watches =>
      new LogQuoter(io, conf).quoteAll(watches, await queryStatuses(watches, stalls)),
    )
  } catch (error) {
    if (error instanceof ConfigurationError || error instanceof GssError) return []
    throw error
  }
}
