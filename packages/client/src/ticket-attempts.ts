import { TICKETS_PER_LOGIN_MAX } from '@baton/runtime'

/**
 * Counts the Kerberos tickets that each server has refused. The client keeps connecting while a KDC
 * is asked, and those attempts must not use up the round of the ticket that is on its way.
 */
export class TicketAttempts {
  readonly #rounds = new Map<string, Round>()

  /** Returns the round of a login that begins now. */
  roundAt(server: string): Round {
    return this.#rounds.get(server) ?? this.#begin(server, 1)
  }

  #begin(server: string, count: number): Round {
    let ending: Promise<unknown> | undefined
    const round: Round = {
      isFinal: count >= TICKETS_PER_LOGIN_MAX,
      endAfter: replacement => {
        ending ??= replacement.then(isReplaced =>
          this.#begin(server, isReplaced ? count + 1 : TICKETS_PER_LOGIN_MAX),
        )
      },
    }
    this.#rounds.set(server, round)
    return round
  }
}

export interface Round {
  /** True if a refusal ends the login. */
  readonly isFinal: boolean
  /** Takes the result of `SentTicket.replace`. Only the first refusal of a round counts. */
  endAfter(replacement: Promise<boolean>): void
}
