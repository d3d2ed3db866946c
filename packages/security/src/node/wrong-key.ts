import { stat } from 'node:fs/promises'
import { WrongKeyError, type KeytabCredential } from '../gssapi.ts'

/** The default of `hadoop.kerberos.min.seconds.before.relogin`. */
const RETRY_MS = 60_000

/**
 * Keeps a daemon with an outdated keytab from locking its principal, which the NameNode often
 * shares. After the KDC has rejected a keytab, the same file is tried only when Hadoop would try
 * it: once a minute, from just before the tickets expire. A changed file is tried at once.
 */
export class WrongKeyMemory {
  readonly #file: string
  readonly #isBorrowed: boolean
  #neededAtMs = 0
  #previous: Promise<unknown> = Promise.resolve()
  #last: { readonly error: Error; readonly version: string; readonly atMs: number } | undefined

  constructor({ keytab, isBorrowed = false }: KeytabCredential) {
    this.#isBorrowed = isBorrowed
    this.#file = keytab.replace(/^(?:WR)?FILE:/, '')
  }

  onRenewed(lifeMs: number): void {
    this.#neededAtMs = Date.now() + lifeMs - RETRY_MS
  }

  /** Runs `logIn`, or repeats its last error. Attempts take turns, so that only one can fail. */
  attempt<T>(logIn: () => Promise<T>): Promise<T> {
    const run = (): Promise<T> => this.#attempt(logIn)
    const result = this.#previous.then(run, run)
    this.#previous = result
    return result
  }

  async #attempt<T>(logIn: () => Promise<T>): Promise<T> {
    const last = this.#last
    if (last !== undefined && last.version === (await this.#version())) {
      const isDue = Date.now() >= this.#neededAtMs && performance.now() - last.atMs >= RETRY_MS
      if (!isDue || this.#isBorrowed) throw last.error
    }
    this.#last = undefined
    try {
      return await logIn()
    } catch (error) {
      if (error instanceof WrongKeyError) {
        this.#last = { error, version: await this.#version(), atMs: performance.now() }
      }
      throw error
    }
  }

  #version(): Promise<string> {
    return stat(this.#file).then(({ ino, ctimeMs }) => `${ino} ${ctimeMs}`, String)
  }
}
