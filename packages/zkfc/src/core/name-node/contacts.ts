/**
 * Remembers how the other NameNodes have responded to the surveys. It sends nothing itself, so it
 * notices a change only with the next survey, which is up to ten seconds later.
 */

/** What came back from a query. A refused connection shows that the host is up. */
export type Contact = 'nothing' | 'refusal' | 'answer'

const RANKS: Readonly<Record<Contact, number>> = { nothing: 0, refusal: 1, answer: 2 }

/** Another NameNode, which has answered none of this controller's queries since `sinceMs`. */
export interface SilentNameNode {
  readonly namenodeId: string
  readonly sinceMs: number
}

/** A NameNode or its host is back. It went away at an unknown time after `answeredMs`. */
export interface Return {
  readonly namenodeId: string
  readonly answeredMs: number
}

interface Known {
  readonly contact: Contact
  readonly answeredMs: number
  readonly silentSinceMs: number | undefined
}

const UNASKED: Known = { contact: 'answer', answeredMs: -Infinity, silentSinceMs: undefined }

export class Contacts {
  readonly #known = new Map<string, Known>()

  get silent(): readonly SilentNameNode[] {
    return [...this.#known].flatMap(([namenodeId, { silentSinceMs: sinceMs }]) =>
      sinceMs === undefined ? [] : [{ namenodeId, sinceMs }],
    )
  }

  /** Records the result of a query. Returns a `Return` if more came back than the last time. */
  record(namenodeId: string, contact: Contact, now: number): Return | undefined {
    const { answeredMs, silentSinceMs = now, ...last } = this.#known.get(namenodeId) ?? UNASKED
    this.#known.set(
      namenodeId,
      contact === 'answer'
        ? { contact, answeredMs: now, silentSinceMs: undefined }
        : { contact, answeredMs, silentSinceMs },
    )
    return RANKS[contact] > RANKS[last.contact] ? { namenodeId, answeredMs } : undefined
  }
}
