import { HttpError, requestHttp } from '@baton/runtime/http-client'
import type { WebEndpoint } from './jmx.ts'

/**
 * Fetches the NameNode's thread dump from `/stacks`, to help diagnose why it does not answer. At
 * the time or size limit, it returns the part that has arrived, or undefined if there is none.
 */
export async function fetchThreadDump(
  { access, url, signal }: WebEndpoint,
  { timeoutMs: withinMs, bytesMax }: { readonly timeoutMs: number; readonly bytesMax: number },
): Promise<string | undefined> {
  const decoder = new TextDecoder()
  let text = ''
  let leftBytes = bytesMax
  try {
    await requestHttp(
      access,
      `${url}/stacks`,
      { withinMs, ...(signal && { signal }) },
      async ({ status, body }) => {
        if (status !== 200) return
        for await (const bytes of body) {
          text += decoder.decode(bytes.subarray(0, leftBytes), { stream: true })
          leftBytes -= bytes.length
          if (leftBytes <= 0) break
        }
      },
    )
  } catch (error) {
    if (!(error instanceof HttpError)) throw error
  }
  return text === '' ? undefined : text
}
