/**
 * Declares the C functions that Baton calls through its foreign function interface (FFI). They come
 * from `libgssapi_krb5`. `node/libkrb5.ts` has those for which GSSAPI has no counterpart.
 */
import type koffi from 'koffi'
import type { LibraryHandle } from 'koffi'
import { GssError } from './gssapi.ts'
import { loadKrb5, type Krb5Functions } from './node/libkrb5.ts'

const LIBRARY = 'libgssapi_krb5.so.2'
/**
 * The stack size for library calls on worker threads. The FFI package koffi defaults to 128 KiB,
 * which may be too small for the C library's DNS resolver.
 */
const THREAD_STACK_BYTES = 1024 * 1024

/** The layout of the C struct `gss_OID_desc`. */
const OBJECT_ID = { length: 'uint32_t', elements: 'void *' }

/** An address in the library's memory. */
export type Pointer = bigint | null

/**
 * The C struct `gss_buffer_desc`, which passes bytes to the GSSAPI library or receives them from
 * it.
 */
export interface GssBuffer {
  length?: number | bigint
  value?: Pointer | Uint8Array
}

/**
 * A GSSAPI function. It returns the major status and writes the minor status to its first argument.
 */
export interface NativeFunction {
  (...values: unknown[]): number
  /** Calls the function on a worker thread. The last argument is a callback `(error, major)`. */
  readonly async: (...values: unknown[]) => void
}

type FunctionName = keyof ReturnType<typeof declareSignatures>
type Signature = Parameters<LibraryHandle['func']>[3]

export type Functions = Readonly<Record<FunctionName, NativeFunction>> &
  Krb5Functions & {
    copy(from: Exclude<GssBuffer['value'], undefined>, length: number): Uint8Array
    /** Returns the bytes of the object identifier at this address. */
    objectId(at: Pointer): Uint8Array
  }

/**
 * Loads the system's GSSAPI library. If that fails, rejects with a `GssError` that says which
 * package to install.
 */
export async function loadLibrary(): Promise<Functions> {
  const { default: ffi } = await import('koffi').catch((cause: unknown) => {
    const why = cause instanceof Error ? cause.message : String(cause)
    throw new GssError(
      `Kerberos cannot be used, because the native module koffi does not load: ${why}. ` +
        'On a processor other than x64 and arm64, build the package on a host that has it',
      false,
    )
  })
  const settings = ffi.config()
  if (settings.async_stack_size !== THREAD_STACK_BYTES) {
    ffi.config({ ...settings, async_stack_size: THREAD_STACK_BYTES })
  }
  const library = openLibrary(ffi)
  const functions = Object.entries(declareSignatures(ffi)).map(([name, values]) => {
    const minor = ffi.out(ffi.pointer('uint32_t'))
    return [name, library.func(`gss_${name}`, 'uint32_t', [minor, ...values])]
  })
  const copy: Functions['copy'] = (from, length) => new Uint8Array(ffi.view(from, length)).slice()
  const form = ffi.struct(OBJECT_ID)
  const objectId: Functions['objectId'] = at => {
    if (at === null) return new Uint8Array(0)
    const { length, elements } = ffi.decode(at, form) as { length: number; elements: Pointer }
    return copy(elements, length)
  }
  const own = { copy, objectId, ...loadKrb5(ffi) }
  return { ...Object.fromEntries(functions), ...own } as Functions
}

function openLibrary(ffi: typeof koffi): LibraryHandle {
  try {
    return ffi.load(LIBRARY)
  } catch {
    const packages = 'libgssapi-krb5-2 (Debian, Ubuntu) or krb5-libs (RHEL, Rocky, Fedora)'
    throw new GssError(
      `Kerberos needs ${LIBRARY}, which is missing on this host: install ${packages}`,
      false,
    )
  }
}

/**
 * Returns the C parameter types of each GSSAPI function. The lists omit the first parameter, which
 * is always a pointer to the minor status code.
 */
function declareSignatures(ffi: typeof koffi) {
  const anything = 'void *'
  const number = 'uint32_t'
  const handleOut = ffi.out(ffi.pointer(anything))
  const handle = ffi.inout(ffi.pointer(anything))
  const numberOut = ffi.out(ffi.pointer(number))
  const bytes = ffi.struct({ length: 'size_t', value: anything })
  const bytesIn = ffi.pointer(bytes)
  const bytesOut = ffi.out(bytesIn)
  const oneOid = ffi.struct(OBJECT_ID)
  const oid = ffi.pointer(oneOid)
  const oids = ffi.pointer(ffi.struct({ count: 'size_t', elements: ffi.pointer(oneOid) }))
  const element = ffi.struct({ key: 'const char *', value: 'const char *' })
  const store = ffi.pointer(ffi.struct({ count: number, elements: ffi.pointer(element) }))
  const signatures = {
    import_name: [bytesIn, oid, handleOut],
    canonicalize_name: [anything, oid, handleOut],
    display_name: [anything, bytesOut, anything],
    release_name: [handle],
    release_buffer: [ffi.inout(bytesIn)],
    display_status: [number, 'int', oid, ffi.inout(ffi.pointer(number)), bytesOut],
    acquire_cred_from: [anything, number, oids, 'int', store, handleOut, anything, numberOut],
    release_cred: [handle],
    set_neg_mechs: [anything, oids],
    init_sec_context: [
      anything,
      handle,
      anything,
      oid,
      number,
      number,
      anything,
      bytesIn,
      anything,
      bytesOut,
      numberOut,
      numberOut,
    ],
    accept_sec_context: [
      handle,
      anything,
      bytesIn,
      anything,
      handleOut,
      handleOut,
      bytesOut,
      numberOut,
      numberOut,
      anything,
    ],
    inquire_context: [
      anything,
      handleOut,
      handleOut,
      numberOut,
      anything,
      numberOut,
      numberOut,
      numberOut,
    ],
    wrap: [anything, 'int', number, bytesIn, numberOut, bytesOut],
    unwrap: [anything, bytesIn, bytesOut, numberOut, numberOut],
    delete_sec_context: [handle, anything],
  }
  return signatures as Record<keyof typeof signatures, Signature>
}
