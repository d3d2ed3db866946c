/**
 * Reloads key stores when their files change, so that a renewed certificate is used without a
 * restart. The files are checked every minute and when connections are opened. If a changed store
 * cannot be read, a warning is logged and the previous store stays in use.
 */
import { X509Certificate } from 'node:crypto'
import { certificateEndMs } from '../node/certificate-end.ts'
import { subjectOf } from '../key-store/x500-name.ts'
import { loadTls, type ReadFile, type TlsMaterial, type TlsSettings } from './tls-settings.ts'

export interface TlsWorld {
  readonly read: ReadFile
  readonly clock: {
    now(): number
    wallTime(): number
    every(intervalMs: number, run: () => void, options: { readonly inBackground: true }): unknown
  }
  readonly logger: {
    info(fields: object, message: string): void
    warn(fields: object, message: string): void
  }
}

const CHECK_INTERVAL_MIN_MS = 5_000
/**
 * The longest time between two checks for changed key store files. The check also runs while there
 * are no connections. Otherwise a server that was idle for a long time would miss a renewal, and
 * would present its old, expired certificate to the next client.
 */
const CHECK_INTERVAL_MAX_MS = 60_000
const DAY_MS = 86_400_000
const SOON_DAYS = 14

export class TlsStores {
  readonly #settings: TlsSettings
  readonly #world: TlsWorld
  #material: TlsMaterial
  #seen: Map<string, Uint8Array | undefined>
  #isChecking = false
  #checkedMs: number
  #loggedMs = 0

  /**
   * Loads the key store and the trust store, and starts checking their files for changes. Rejects
   * with a `KeyStoreError` if a store cannot be read.
   */
  static async open(settings: TlsSettings, world: TlsWorld): Promise<TlsStores> {
    const { material, seen } = await load(settings, world)
    return new TlsStores(settings, world, material, seen)
  }

  private constructor(
    settings: TlsSettings,
    world: TlsWorld,
    material: TlsMaterial,
    seen: Map<string, Uint8Array | undefined>,
  ) {
    this.#settings = settings
    this.#world = world
    this.#material = material
    this.#seen = seen
    this.#logValidity()
    this.#checkedMs = world.clock.now()
    world.clock.every(CHECK_INTERVAL_MAX_MS, () => void this.reloadIfChanged(), {
      inBackground: true,
    })
  }

  /**
   * Returns the keys, certificates and TLS options to use for a new connection. The function
   * returns the same object on every call until a changed store has been reloaded.
   */
  readonly current = (): TlsMaterial => {
    if (this.#world.clock.now() - this.#checkedMs >= CHECK_INTERVAL_MIN_MS)
      void this.reloadIfChanged()
    return this.#material
  }

  async reloadIfChanged(): Promise<void> {
    if (this.#isChecking) return
    this.#isChecking = true
    try {
      if (!(await this.#hasChanged())) return this.#remind()
      const { material, seen } = await load(this.#settings, this.#world)
      this.#material = material
      this.#seen = seen
      this.#world.logger.info(
        {},
        'the key stores have changed: new connections use the new content',
      )
      this.#logValidity()
    } catch (error) {
      const fields = { error: (error as Error).message }
      this.#world.logger.warn(
        fields,
        'a changed key store cannot be used: the previous one stays in use',
      )
    } finally {
      this.#checkedMs = this.#world.clock.now()
      this.#isChecking = false
    }
  }

  async #hasChanged(): Promise<boolean> {
    let found = false
    for (const [path, before] of this.#seen) {
      const now = await this.#world.read(path)
      // Skip a file that is unchanged or missing. A file can be missing for a moment while it is
      // being replaced, and the next check then finds the new file.
      if (now === undefined || (before && Buffer.compare(before, now) === 0)) continue
      // Record the new content before the store is loaded. If the store turns out to be unusable,
      // later checks see no change and do not repeat the warning.
      this.#seen.set(path, now)
      found = true
    }
    return found
  }

  /** Warns once a day if the certificate expires soon. */
  #remind(): void {
    const { certificates } = this.#material
    if (certificates === undefined || this.#world.clock.now() - this.#loggedMs < DAY_MS) return
    if (this.#daysLeft(certificates) < SOON_DAYS) this.#logValidity()
  }

  #daysLeft(certificates: string): number {
    const leftMs = certificateEndMs(certificates) - this.#world.clock.wallTime()
    return Math.floor(leftMs / DAY_MS)
  }

  #logValidity(): void {
    const { certificates } = this.#material
    this.#loggedMs = this.#world.clock.now()
    if (certificates === undefined) return
    const { raw, validTo } = new X509Certificate(certificates)
    const days = this.#daysLeft(certificates)
    const fields = { subject: subjectOf(raw), validTo }
    const { logger } = this.#world
    if (days < 0) logger.warn(fields, 'the certificate of this process has expired: renew it')
    else if (days < SOON_DAYS)
      logger.warn(fields, `the certificate expires in ${days} days: renew it`)
    else logger.info(fields, 'loaded the TLS certificate of this process')
  }
}

async function load(
  settings: TlsSettings,
  world: TlsWorld,
): Promise<{ material: TlsMaterial; seen: Map<string, Uint8Array | undefined> }> {
  const seen = new Map<string, Uint8Array | undefined>()
  const material = await loadTls(settings, async path => {
    const bytes = await world.read(path)
    seen.set(path, bytes)
    return bytes
  })
  return { material, seen }
}
