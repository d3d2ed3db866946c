import { NetworkError, type Address, type Runtime } from '@baton/runtime'

const ANSWER_WITHIN_MS = 1000
const ANSWER_CHARS_MAX = 64 * 1024

/** What a server made of a four-letter word, such as `srvr`. */
export type WordAnswer =
  /** There was no connection; `code` is the system's. `fault`: of ETLS, what is wrong with it. */
  | { readonly kind: 'unreached'; readonly code: string; readonly fault?: string | undefined }
  /** The server took the connection and said nothing for a second. */
  | { readonly kind: 'silent' }
  /** The server closed the connection without a word. */
  | { readonly kind: 'closed' }
  | { readonly kind: 'text'; readonly text: string }

/** What the text says with which a server answers `srvr`; a line that it lacks is undefined. */
export interface Srvr {
  /** `leader`, `follower`, `observer`, `standalone` or `read-only`. */
  readonly mode: string | undefined
  /** In hex, with `0x`. */
  readonly zxid: string | undefined
  /** It has no leader to serve with. */
  readonly isNotServing: boolean
  /** The word is not in its `4lw.commands.whitelist`. */
  readonly isForbidden: boolean
}

export function readSrvr(text: string): Srvr {
  return {
    mode: /^Mode: (\S+)/m.exec(text)?.[1],
    zxid: /^Zxid: (\S+)/m.exec(text)?.[1],
    isNotServing: text.includes('not currently serving'),
    isForbidden: text.includes('not in the whitelist'),
  }
}

/** Asks a word on the client port of a server; at most a second to connect and one to answer. */
export async function askWord(
  { network, clock }: Pick<Runtime, 'network' | 'clock'>,
  address: Address,
  word: string,
): Promise<WordAnswer> {
  const options = { timeoutMs: ANSWER_WITHIN_MS }
  const link = await network.connect(address, options).catch((error: unknown) => {
    if (error instanceof NetworkError) return error
    throw error
  })
  if (link instanceof NetworkError) {
    return { kind: 'unreached', code: link.code, fault: link.fault }
  }
  return new Promise(resolve => {
    const decoder = new TextDecoder()
    let text = ''
    let late = false
    const cancel = clock.after(ANSWER_WITHIN_MS, () => {
      late = true
      link.destroy('no answer in time')
    })
    link.onData = bytes => {
      text += decoder.decode(bytes, { stream: true })
      if (text.length > ANSWER_CHARS_MAX) link.destroy('that is no answer to a word')
    }
    link.onClose = () => {
      cancel()
      if (text !== '') resolve({ kind: 'text', text })
      else resolve({ kind: late ? 'silent' : 'closed' })
    }
    link.send(new TextEncoder().encode(word))
  })
}
