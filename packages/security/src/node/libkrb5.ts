/** The calls to `libkrb5` and to the C library for which GSSAPI has no counterpart. */
import type koffi from 'koffi'
import type { LibraryHandle } from 'koffi'
import { HungKdcs } from './hung-kdcs.ts'
import { kdcConnectionFinder } from './kdc-connections.ts'

/** It is always installed with `libgssapi_krb5`, which depends on it. */
const KRB5_LIBRARY = 'libkrb5.so.3'
const C_LIBRARY = 'libc.so.6'
/** KRB5_GC_CACHED: `krb5_get_credentials` must not ask a KDC. */
const ONLY_CACHED = 2
/** More than the size of the fields of `krb5_creds` that follow the two principals. */
const CREDS_REST_BYTES = 256
const MFD_CLOEXEC = 1

type Pointer = bigint | null

export interface Krb5Functions {
  readonly hungKdcs: Pick<HungKdcs, 'watch'>
  /**
   * Destroys an in-memory ticket cache. This call is needed because the library keeps such a cache
   * even after all credentials that use it have been released.
   */
  destroyCache(name: string): void
  /** True if the named cache, or else the user's, has a ticket for `service` that is still valid. */
  hasTicket(cacheName: string | undefined, service: string): boolean
  /**
   * Creates the cache `to` with the ticket-granting ticket of `from`, or else of the user's cache.
   * Returns false if there is no valid one.
   */
  copyGrantingTicket(caches: { readonly from: string | undefined; readonly to: string }): boolean
  /** Returns the principal of the user's ticket cache, or undefined if that is empty. */
  userPrincipal(): string | undefined
  /** Returns the first value of a key in krb5.conf, or in a file that it includes. */
  readSetting(section: string, key: string): string | undefined
  /** Returns the entries of a GSSAPI credential store that keep the replay cache in memory. */
  replayCache(): Readonly<Record<string, string>>
  /**
   * Lets the process exit while a call in one of the `lanes` waits for a KDC. Such a call cannot be canceled,
   * and Node would wait for its thread.
   */
  exitDespite(lanes: readonly { readonly isBusy: boolean }[]): void
}

/**
 * Makes the C library leave a silent name server after 1 s instead of 5 s. The Kerberos library
 * looks up the KDC anew for each ticket.
 * The option is read only once, so this must be called before the process looks up a name.
 */
export function hurryLookups(): void {
  process.env['RES_OPTIONS'] ??= 'timeout:1 attempts:5'
}

export function loadKrb5(ffi: typeof koffi): Krb5Functions {
  const krb5 = ffi.load(KRB5_LIBRARY)
  const libc = ffi.load(C_LIBRARY)
  let replayCache: Readonly<Record<string, string>> | undefined
  return {
    ...cacheFunctions(ffi, krb5),
    readSetting: settingReader(ffi, krb5),
    replayCache: () => (replayCache ??= openReplayCache(krb5, libc)),
    hungKdcs: new HungKdcs(kdcConnectionFinder(libc)),
    exitDespite(lanes) {
      process.on('exit', function onExit(code) {
        if (!lanes.some(lane => lane.isBusy)) return
        const listeners = process.listeners('exit')
        for (const later of listeners.slice(listeners.indexOf(onExit) + 1)) later(code)
        libc.func('_exit', 'void', ['int'])(code)
      })
    },
  }
}

/**
 * A server remembers each login for some minutes, to refuse a copy of it. Java does that in memory.
 * MIT Kerberos uses a file in /var/tmp, and refuses every login if it cannot write there. So it gets
 * a file that exists only in the memory of this process. Before release 1.18, it takes only a
 * directory.
 */
function openReplayCache(krb5: LibraryHandle, libc: LibraryHandle): Record<string, string> {
  const descriptor: number = hasSymbol(krb5, 'k5_rc_resolve')
    ? libc.func('memfd_create', 'int', ['const char *', 'uint32_t'])('replay-cache', MFD_CLOEXEC)
    : -1
  if (descriptor >= 0) return { rcache: `file2:/proc/self/fd/${descriptor}` }
  process.env['KRB5RCACHEDIR'] ??= '/dev/shm'
  return {}
}

function hasSymbol(library: LibraryHandle, name: string): boolean {
  try {
    library.func(name, 'int', [])
    return true
  } catch {
    return false
  }
}

function settingReader(ffi: typeof koffi, library: LibraryHandle): Krb5Functions['readSetting'] {
  const [handle, text] = ['void *', 'const char *']
  const out = ffi.out(ffi.pointer(handle))
  const initContext = library.func('krb5_init_context', 'int32_t', [out])
  const freeContext = library.func('krb5_free_context', 'void', [handle])
  const getProfile = library.func('krb5_get_profile', 'int32_t', [handle, out])
  const freeProfile = library.func('profile_release', 'void', [handle])
  const getValue = library.func('profile_get_string', 'long', [handle, text, text, text, text, out])
  const freeValue = library.func('profile_release_string', 'void', [handle])
  return (section, key) => {
    const [context, profile, value]: [[Pointer], [Pointer], [Pointer]] = [[null], [null], [null]]
    // The login that follows reports a file that cannot be parsed.
    if (initContext(context) !== 0) return undefined
    if (getProfile(context[0], profile) === 0) getValue(profile[0], section, key, null, null, value)
    const found: string | undefined =
      value[0] === null ? undefined : ffi.decode(value[0], 'char', -1)
    freeValue(value[0])
    freeProfile(profile[0])
    freeContext(context[0])
    return found
  }
}

function cacheFunctions(
  ffi: typeof koffi,
  library: LibraryHandle,
): Pick<Krb5Functions, 'destroyCache' | 'hasTicket' | 'copyGrantingTicket' | 'userPrincipal'> {
  const handle = 'void *'
  const out = ffi.out(ffi.pointer(handle))
  const rest = ffi.array('uint8_t', CREDS_REST_BYTES)
  const creds = ffi.pointer(ffi.struct({ magic: 'int32_t', client: handle, server: handle, rest }))
  const declare = (name: string, ...values: Parameters<LibraryHandle['func']>[3]) =>
    library.func(`krb5_${name}`, 'int32_t', values)
  const initContext = declare('init_context', out)
  const freeContext = library.func('krb5_free_context', 'void', [handle])
  const openNamed = declare('cc_resolve', handle, 'const char *', out)
  const openDefault = declare('cc_default', handle, out)
  const close = declare('cc_close', handle, handle)
  const destroy = declare('cc_destroy', handle, handle)
  const initialize = declare('cc_initialize', handle, handle, handle)
  const store = declare('cc_store_cred', handle, handle, handle)
  const readClient = declare('cc_get_principal', handle, handle, out)
  const parseName = declare('parse_name', handle, 'const char *', out)
  const unparseName = declare('unparse_name', handle, handle, out)
  const freeName = library.func('krb5_free_unparsed_name', 'void', [handle, handle])
  const getTicket = declare('get_credentials', handle, 'int32_t', handle, creds, out)
  const freePrincipal = library.func('krb5_free_principal', 'void', [handle, handle])
  const freeTicket = library.func('krb5_free_creds', 'void', [handle, handle])

  /** Returns undefined if the cache cannot be opened. Otherwise `use` must close or destroy it. */
  function withCache<T>(
    name: string | undefined,
    use: (context: Pointer, cache: Pointer) => T,
  ): T | undefined {
    const context: [Pointer] = [null]
    const cache: [Pointer] = [null]
    if (initContext(context) !== 0) return undefined
    const status =
      name === undefined ? openDefault(context[0], cache) : openNamed(context[0], name, cache)
    const result = status === 0 ? use(context[0], cache[0]) : undefined
    freeContext(context[0])
    return result
  }

  /** Passes a valid ticket of a cache to `use`. Returns false if there is none. No KDC is asked. */
  function withTicket(
    name: string | undefined,
    service: string,
    use: (found: Readonly<Record<'context' | 'client' | 'ticket', Pointer>>) => boolean,
  ): boolean {
    const result = withCache(name, (context, cache) => {
      const [client, server, ticket]: [[Pointer], [Pointer], [Pointer]] = [[null], [null], [null]]
      const wanted = () => ({
        magic: 0,
        client: client[0],
        server: server[0],
        rest: new Uint8Array(CREDS_REST_BYTES),
      })
      const isFound =
        readClient(context, cache, client) === 0 &&
        parseName(context, service, server) === 0 &&
        getTicket(context, ONLY_CACHED, cache, wanted(), ticket) === 0 &&
        use({ context, client: client[0], ticket: ticket[0] })
      freeTicket(context, ticket[0])
      freePrincipal(context, server[0])
      freePrincipal(context, client[0])
      close(context, cache)
      return isFound
    })
    return result === true
  }

  function principalOf(cacheName: string | undefined): string | undefined {
    return withCache(cacheName, (context, cache) => {
      const [client, name]: [[Pointer], [Pointer]] = [[null], [null]]
      const isFound =
        readClient(context, cache, client) === 0 && unparseName(context, client[0], name) === 0
      const text: string | undefined = isFound ? ffi.decode(name[0], 'char', -1) : undefined
      freeName(context, name[0])
      freePrincipal(context, client[0])
      close(context, cache)
      return text
    })
  }

  return {
    destroyCache: name => void withCache(name, (context, cache) => destroy(context, cache)),
    hasTicket: (name, service) => withTicket(name, service, () => true),
    userPrincipal: () => principalOf(undefined),
    copyGrantingTicket({ from, to }) {
      const realm = principalOf(from)?.split('@').at(-1)
      if (realm === undefined) return false
      // The shared context passes the known difference from the KDC's clock on to the new cache.
      return withTicket(from, `krbtgt/${realm}@${realm}`, ({ context, client, ticket }) => {
        const copy: [Pointer] = [null]
        if (openNamed(context, to, copy) !== 0) return false
        const isCopied =
          initialize(context, copy[0], client) === 0 && store(context, copy[0], ticket) === 0
        close(context, copy[0])
        return isCopied
      })
    },
  }
}
