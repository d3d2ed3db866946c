import { HttpError, requestHttp } from '@baton/runtime'
import type { HttpAccess } from '@baton/runtime'

const ANSWER_CHARACTERS_MAX = 4096

/**
 * True if the JournalNode at the web address `url` has written nothing since its start. It then has
 * no open segment, because every segment begins with an edit. A JournalNode whose `/jmx` cannot be
 * read counts as not restarted.
 */
export async function wasRestarted(
  web: HttpAccess,
  url: string,
  journalId: string,
  withinMs: number,
): Promise<boolean> {
  const bean = `Hadoop:service=JournalNode,name=Journal-${journalId}`
  try {
    return await requestHttp(
      web,
      `${url}/jmx?get=${encodeURIComponent(bean)}::BatchesWritten`,
      { withinMs },
      async ({ body }) => {
        const decoder = new TextDecoder()
        let text = ''
        for await (const bytes of body) {
          text += decoder.decode(bytes, { stream: true })
          if (text.length > ANSWER_CHARACTERS_MAX) break
        }
        return /"BatchesWritten"\s*:\s*0\b/.test(text)
      },
    )
  } catch (error) {
    if (error instanceof HttpError) return false
    throw error
  }
}
