import type { ClusterView } from '@baton/diagnosis/spare'
import type { NameserviceWatch, StallQuery } from '@baton/diagnosis/status'
import { surveyCluster, type SurveyOptions } from '@baton/diagnosis/survey'
import type { CliIo } from '../io/cli-io.ts'

interface Options extends Omit<SurveyOptions, 'runtime' | 'localAddresses'> {
  readonly stalls?: StallQuery
}

/** Asks what the loss of a host depends on. The watches must not have been polled before. */
export async function surveyWatches(
  io: CliIo,
  watches: readonly NameserviceWatch[],
  { stalls, ...options }: Options,
): Promise<ClusterView> {
  const inspections = await Promise.all(watches.map(watch => watch.inspect(stalls)))
  const here = { runtime: await io.runtime(), localAddresses: io.localAddresses() }
  return surveyCluster(inspections, { ...options, ...here })
}
