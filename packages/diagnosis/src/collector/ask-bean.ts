import {
  readBean,
  type Bean,
  type BeanQuery,
  type JmxFailure,
  type WebEndpoint,
} from '@baton/hadoop'
import { ANSWER_WITHIN_MS } from '../core/facts/facts.ts'
import { NotInAnswer } from './answer-of.ts'

/**
 * Reads a JMX bean, or rejects with `NotInAnswer`. A failed request does not mark the server as
 * down. Only the RPC query decides that.
 */
export async function askBean(web: WebEndpoint, query: BeanQuery): Promise<Bean> {
  const { bean, failure } = await readBean(web, query, ANSWER_WITHIN_MS)
  if (failure !== undefined) throw toBeanError(failure)
  return bean
}

export function toBeanError({ kind, detail }: JmxFailure): NotInAnswer {
  switch (kind) {
    case 'closed':
    case 'silent':
      return new NotInAnswer(
        'its web port does not answer',
        kind === 'closed' ? 'noWeb' : undefined,
      )
    case 'noBean':
      return new NotInAnswer(
        'it is still starting, or another program answers at its web port',
        'starting',
      )
    case 'webTls':
      return new NotInAnswer(`TLS fails at its web port: ${detail}`, kind)
    case 'webNeedsLogin':
    case 'webForbidden':
    case 'status':
      return new NotInAnswer(
        `its web port answers with ${detail}`,
        kind === 'status' ? undefined : kind,
      )
  }
}
