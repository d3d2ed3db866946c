import type { ClusterView } from '@baton/diagnosis/spare'
import type { StallQuery } from '@baton/diagnosis/status'
import { surveyCluster, type SurveyOptions } from '@baton/diagnosis/survey'
import type { CliIo } from '../io/cli-io.ts'
import type { Login } from './command-login.ts'
import { withWatches } from './watches.ts'

interface Options extends Omit<SurveyOptions, 'runtime' | 'localAddresses'> {
  readonly stalls?: StallQuery
  readonly login?: Login
}

/** Asks all nameservices what the loss of a host depends on. */
export function viewCluster(
  io: CliIo,
  { stalls, login, ...options }: Options,
): Promise<ClusterView> {
  return withWatches(
    io,
    options.conf,
    undefined,
    async watches => {
      const inspections = await Promise.all(watches.map(watch => watch.inspect(stalls)))
      const here = { runtime: await io.runtime(), localAddresses: io.localAddresses() }
      return surveyCluster(inspections, { ...options, ...here })
    },
    { login },
  )
}
