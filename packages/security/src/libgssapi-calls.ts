/**
 * Wraps the functions of `libgssapi_krb5`: converts their arguments, and throws `GssError` on
 * failure.
 */
import { GssError, UnresolvedKdcError, WrongKeyError } from './gssapi.ts'
import type { TicketForm } from './gssapi.ts'
import type { Lane } from './lanes.ts'
import type { Functions, GssBuffer, NativeFunction, Pointer } from './libgssapi-functions.ts'

export const KRB5_MECHANISM = oid(0x2a, 0x86, 0x48, 0x86, 0xf7, 0x12, 0x01, 0x02, 0x02)
const KRB5_PRINCIPAL_NAME = oid(0x2a, 0x86, 0x48, 0x86, 0xf7, 0x12, 0x01, 0x02, 0x02, 0x01)

/** SPNEGO is a pseudo-mechanism that only negotiates the real mechanism (RFC 4178). */
const SPNEGO_MECHANISM = oid(0x2b, 0x06, 0x01, 0x05, 0x05, 0x02)
const KRB5_ALONE = { count: 1, elements: [KRB5_MECHANISM] }
const KRB5_AND_SPNEGO = { count: 2, elements: [KRB5_MECHANISM, SPNEGO_MECHANISM] }

export const OTHER_MECHANISM = 'the login uses a mechanism other than Kerberos 5'

/**
 * The GSSAPI flags with which a client starts a security context. They request mutual
 * authentication, replay detection, sequencing, confidentiality and integrity.
 */
const INITIATOR_FLAGS = 0x02 | 0x04 | 0x08 | 0x10 | 0x20
export const USAGE_INITIATE = 1
export const USAGE_ACCEPT = 2
const LIFE_DEFAULT = 0

export const COMPLETE = 0
const CONTINUE_NEEDED = 1
/**
 * The bits of a GSSAPI major status code that indicate an error. The lower 16 bits carry extra
 * information, for example that a token was a duplicate or arrived out of order.
 */
const ERROR_MASK = 0xffff_0000
const ROUTINE_ERROR_MASK = 0x00ff_0000
const NO_CREDENTIAL = 0x0007_0000
const CREDENTIALS_EXPIRED = 0x000b_0000
/**
 * The GSSAPI minor status code for an expired ticket (KRB5KRB_AP_ERR_TKT_EXPIRED). The major status
 * code does not identify this error, so the minor code has to be checked.
 */
const TICKET_EXPIRED = -1_765_328_352 >>> 0
/** The GSSAPI minor status code for an unreachable KDC (KRB5_KDC_UNREACH). */
const KDC_UNREACHABLE = -1_765_328_228 >>> 0
/** Every KDC that answered is out of service (KRB5KDC_ERR_SVC_UNAVAILABLE). */
const KDC_UNAVAILABLE = -1_765_328_355 >>> 0
/** The minor status codes of a failed lookup (`translate_ai_error`, `k5_locate_server`). */
const KDC_UNRESOLVED: ReadonlySet<number> = new Set([
  11, // EAGAIN
  16, // EBUSY, from some releases of nss-myhostname
  111, // ECONNREFUSED
  -1_765_328_164 >>> 0, // KRB5_REALM_CANT_RESOLVE
  -1_765_328_230 >>> 0, // KRB5_REALM_UNKNOWN, if the KDCs are listed in DNS
])
/** The GSSAPI minor status code for a wrong key (KRB5KDC_ERR_PREAUTH_FAILED). */
const PREAUTH_FAILED = -1_765_328_360 >>> 0
/** The text for a Kerberos status of 0, with the system's libcom_err and with MIT's own. */
const NO_DETAIL: ReadonlySet<string> = new Set(['Success', 'Unknown code 0'])
const GSSAPI_STATUS = 1
const MECHANISM_STATUS = 2

const text = { encode: new TextEncoder(), decode: new TextDecoder() }

export class Calls {
  readonly native: Functions
  readonly #lane: Lane
  readonly #signal: AbortSignal | undefined

  constructor(native: Functions, lane: Lane, signal?: AbortSignal) {
    this.native = native
    this.#lane = lane
    this.#signal = signal
  }

  /** Returns calls in the same lane that are dropped from it when `signal` aborts. */
  until(signal: AbortSignal): Calls {
    return new Calls(this.native, this.#lane, signal)
  }

  run(call: NativeFunction, ...values: unknown[]): number {
    const minor: [number] = [0]
    return this.#checkStatus(call(minor, ...values), minor[0])
  }

  runOnThread(call: NativeFunction, ...values: unknown[]): Promise<number> {
    const run = async (): Promise<number> => {
      if (this.#signal?.aborted === true) throw new GssError('the login was given up', false)
      const minor: [number] = [0]
      const major = await new Promise<number>((resolve, reject) => {
        call.async(minor, ...values, (error: Error | null, status: number) => {
          if (error === null) resolve(status)
          else reject(error)
        })
      })
      return this.#checkStatus(major, minor[0])
    }
    return this.#lane.run(() => this.native.hungKdcs.watch(run))
  }

  importName(name: string): Pointer {
    const imported: [Pointer] = [null]
    const given = toGssBuffer(text.encode.encode(name))
    this.run(this.native.import_name, given, KRB5_PRINCIPAL_NAME, imported)
    return imported[0]
  }

  /**
   * Converts `name` to a GSSAPI name, passes the result to `use`, and then frees it. If `name` is
   * undefined, `use` gets GSS_C_NO_NAME, which stands for any name.
   */
  async withName<T>(name: string | undefined, use: (name: Pointer) => Promise<T>): Promise<T> {
    const imported = name === undefined ? null : this.importName(name)
    try {
      return await use(imported)
    } finally {
      this.releaseName(imported)
    }
  }

  nameText(name: Pointer): string {
    const shown: GssBuffer = {}
    this.run(this.native.display_name, name, shown, null)
    return text.decode.decode(this.take(shown))
  }

  releaseName(name: Pointer): void {
    if (name !== null) this.run(this.native.release_name, [name])
  }

  /** Copies the content of a buffer that the library allocated, and frees the buffer. */
  take(buffer: GssBuffer): Uint8Array {
    const length = Number(buffer.length ?? 0)
    const bytes = length === 0 ? new Uint8Array(0) : this.native.copy(buffer.value ?? null, length)
    this.run(this.native.release_buffer, buffer)
    return bytes
  }

  #checkStatus(major: number, minor: number): number {
    if (major === COMPLETE || major === CONTINUE_NEEDED) return major
    const routine = major & ROUTINE_ERROR_MASK
    const isExpired = routine === CREDENTIALS_EXPIRED || minor === TICKET_EXPIRED
    const lacksCredential = routine === NO_CREDENTIAL || isExpired
    if (KDC_UNRESOLVED.has(minor)) {
      throw new UnresolvedKdcError(this.#statusText(major, minor), lacksCredential)
    }
    const isKdcSilent = minor === KDC_UNREACHABLE || minor === KDC_UNAVAILABLE
    const Failure = minor === PREAUTH_FAILED ? WrongKeyError : GssError
    throw new Failure(this.#statusText(major, minor), lacksCredential, isKdcSilent)
  }

  /** Returns the Kerberos error text for a status, or the generic GSSAPI text if there is none. */
  #statusText(major: number, minor: number): string {
    if ((major & ERROR_MASK) === 0) return 'a message is missing, replayed or out of order'
    // If Kerberos lacks a key, the library reports "no credential" together with a Kerberos error
    // in the minor status. If the minor status is 0, the error did not come from Kerberos, which
    // means that the peer tried to use another mechanism.
    if ((major & ROUTINE_ERROR_MASK) === NO_CREDENTIAL && minor === 0) return OTHER_MECHANISM
    const said = this.#display(minor, MECHANISM_STATUS)
    return NO_DETAIL.has(said) ? this.#display(major, GSSAPI_STATUS) : said
  }

  #display(code: number, kind: number): string {
    const shown: GssBuffer = {}
    this.native.display_status([0], code, kind, KRB5_MECHANISM, [0], shown)
    return text.decode.decode(this.take(shown))
  }
}

export interface Acquired {
  readonly credential: Pointer
  readonly lifeMs: number
}

/**
 * Acquires a GSSAPI credential for `name`, or for any principal in the keytab or ticket cache if
 * `name` is null. The call lists the allowed authentication mechanisms, because the library would
 * otherwise enable every mechanism that is installed on the host, including NTLM.
 */
export async function acquireCredential(
  calls: Calls,
  name: Pointer,
  usage: number,
  store: Readonly<Record<string, string>>,
  form: TicketForm = 'kerberos',
): Promise<Acquired> {
  const elements = Object.entries(store).map(([key, value]) => ({ key, value }))
  const credential: [Pointer] = [null]
  const lifeSeconds: [number] = [0]
  await calls.runOnThread(
    calls.native.acquire_cred_from,
    name,
    LIFE_DEFAULT,
    form === 'spnego' ? KRB5_AND_SPNEGO : KRB5_ALONE,
    usage,
    { count: elements.length, elements },
    credential,
    null,
    lifeSeconds,
  )
  if (form === 'spnego') calls.run(calls.native.set_neg_mechs, credential[0], KRB5_ALONE)
  return { credential: credential[0], lifeMs: lifeSeconds[0] * 1_000 }
}

/** Acquires a client's credential from a ticket cache. The caller must release it. */
export async function cachedCredential(calls: Calls, ccache: string): Promise<Pointer> {
  // With a real client keytab, the library would renew the tickets at a time of its own choice.
  const store = { ccache, client_keytab: 'MEMORY:none' }
  return (await acquireCredential(calls, null, USAGE_INITIATE, store)).credential
}

export function releaseCredential(calls: Calls, credential: Pointer): void {
  if (credential !== null) calls.run(calls.native.release_cred, [credential])
}

export interface InitiatorStep {
  /** The client's credential, or null to use the default ticket cache of the process. */
  readonly credential: Pointer
  /** The context handle, which the library updates in place. */
  readonly context: [Pointer]
  readonly target: Pointer
  readonly token?: Uint8Array | undefined
}

/**
 * Calls `gss_init_sec_context`, which contacts a KDC if there is no valid ticket for the target.
 */
export async function initiatorStep(
  calls: Calls,
  { credential, context, target, token }: InitiatorStep,
): Promise<{ readonly isDone: boolean; readonly answer: Uint8Array; readonly lifeMs: number }> {
  const answer: GssBuffer = {}
  const given = token === undefined ? null : toGssBuffer(token)
  const lifeSeconds: [number] = [0]
  const major = await calls.runOnThread(
    calls.native.init_sec_context,
    credential,
    context,
    target,
    KRB5_MECHANISM,
    INITIATOR_FLAGS,
    LIFE_DEFAULT,
    null,
    given,
    null,
    answer,
    null,
    lifeSeconds,
  )
  const isDone = major === COMPLETE
  return { isDone, answer: calls.take(answer), lifeMs: lifeSeconds[0] * 1_000 }
}

/**
 * Fetches the ticket for `service` into the cache, and returns its lifetime in milliseconds.
 * GSSAPI fetches a ticket as a side effect of starting a security context, so the function starts a
 * context and then discards it.
 */
export async function fetchTicket(
  calls: Calls,
  service: string,
  credential: Pointer,
): Promise<number> {
  const context: [Pointer] = [null]
  const target = calls.importName(service)
  try {
    const { lifeMs } = await initiatorStep(calls, { credential, context, target })
    return lifeMs
  } finally {
    if (context[0] !== null) calls.run(calls.native.delete_sec_context, context, null)
    calls.releaseName(target)
  }
}

export function isKerberos(mechanism: Uint8Array): boolean {
  return Buffer.compare(mechanism, KRB5_MECHANISM.elements) === 0
}

export function toGssBuffer(bytes: Uint8Array): GssBuffer {
  return { length: bytes.length, value: bytes }
}

function oid(...elements: readonly number[]): { length: number; elements: Uint8Array } {
  return { length: elements.length, elements: new Uint8Array(elements) }
}
