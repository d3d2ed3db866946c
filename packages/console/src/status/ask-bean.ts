import { askHttp, type HttpAccess } from '@baton/runtime'
import { webRefusalOf } from '@baton/zkfc'
import { ANSWER_WITHIN_MS } from '../core/status/facts.ts'
import { NotInAnswer } from './answer-of.ts'

const LIMITS = { withinMs: ANSWER_WITHIN_MS, bytesMax: 1024 * 1024 }

/**
 * Reads a JMX bean from `/jmx` of a Hadoop server. `web` is `scheme://host:port`. `query` is
 * `qry=<bean>`, or `get=<bean>::<attribute>` for one attribute of a large bean.
 */
export async function askBean(
  access: HttpAccess,
  web: string,
  query: string,
): Promise<Readonly<Record<string, unknown>>> {
  const { status, text } = await askHttp(access, `${web}/jmx?${query}`, LIMITS)
  if (status !== 200) {
    throw new NotInAnswer(`its web port answers with HTTP status ${status}`, webRefusalOf(status))
  }
  const [bean] = beansIn(text)
  if (bean === undefined) {
    // A NameNode opens its web port before it has registered its beans.
    throw new NotInAnswer(
      'it is still starting, or another program answers at its web port',
      'starting',
    )
  }
  return bean
}

function beansIn(text: string): readonly Readonly<Record<string, unknown>>[] {
  try {
    return (JSON.parse(text) as { readonly beans?: [] }).beans ?? []
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
    return []
  }
}
