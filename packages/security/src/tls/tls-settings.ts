/** TLS settings: the key store, the trust store, and the checks that apply to the peer. */
import { KeyStoreError } from '../key-store/key-store.ts'
import { textOfFile } from '../text-file.ts'
import { bestKey, readKeyStore, trustedCertificates } from '../key-store/read-key-store.ts'
import type { AcceptsServerName } from './hostname-verifier.ts'

export interface TlsSettings {
  readonly keyStore?: StoreSettings | undefined
  /**
   * The store with the trusted certificates. If it is absent, Node's built-in certificate
   * authorities are trusted.
   */
  readonly trustStore?: StoreSettings | undefined
  /** Stores that are trusted besides the built-in authorities, if `trustStore` is absent. */
  readonly moreTrustStores?: readonly StoreSettings[]
  readonly versions?: readonly TlsVersion[] | undefined
  /** The allowed cipher suites, by their OpenSSL names. */
  readonly ciphers?: readonly string[] | undefined
  readonly clientAuth?: 'none' | 'want' | 'need'
  readonly checksServerName?: boolean
  readonly acceptsServerName?: AcceptsServerName
  readonly checksClientName?: boolean
  readonly asksClientName?: boolean
}

export interface StoreSettings {
  /** The configuration key that names the file. Error messages refer to it. */
  readonly name?: string
  readonly file: string
  /** The file with the private key, if a PEM store keeps the key separately. */
  readonly keyFile?: string | undefined
  readonly password?: string | undefined
  /** A file that contains the password. A trailing newline is ignored. */
  readonly passwordFile?: string | undefined
  /** The password of the private key, if it differs from the store password. */
  readonly keyPassword?: string | undefined
}

export type TlsVersion = 'TLSv1.2' | 'TLSv1.3'
export const TLS_VERSIONS: readonly TlsVersion[] = ['TLSv1.2', 'TLSv1.3']

/** The loaded keys, certificates and options, in the form that `Network.secured` takes. */
export interface TlsMaterial extends Pick<
  TlsSettings,
  'clientAuth' | 'checksServerName' | 'acceptsServerName' | 'checksClientName' | 'asksClientName'
> {
  readonly key?: string | undefined
  readonly certificates?: string | undefined
  readonly trusted?: readonly string[] | undefined
  readonly alsoTrusted?: readonly string[]
  readonly minVersion?: TlsVersion | undefined
  readonly maxVersion?: TlsVersion | undefined
  readonly ciphers?: string | undefined
}

/** Reads a file. Returns undefined if the file does not exist. */
export type ReadFile = (path: string) => Promise<Uint8Array | undefined>

/**
 * Loads the key store and the trust store that `settings` names. If one cannot be read, throws a
 * `KeyStoreError` that names the configuration key and the file.
 */
export async function loadTls(settings: TlsSettings, read: ReadFile): Promise<TlsMaterial> {
  const { keyStore, trustStore, moreTrustStores = [], versions, ciphers, ...asked } = settings
  const own = keyStore && (await openStore(keyStore, read))
  const entry = own && bestKey(own)
  if (own !== undefined && entry === undefined)
    throw storeError(keyStore, 'the store contains no private key')
  if (entry?.chain.length === 0)
    throw storeError(keyStore, 'the store contains no certificate for its private key')
  const trusted = trustStore && trustedCertificates(await openStore(trustStore, read))
  if (trusted?.length === 0) throw storeError(trustStore, 'the store contains no certificate')
  const stores = await Promise.all(moreTrustStores.map(store => openStore(store, read)))
  return {
    ...asked,
    key: entry?.key,
    certificates: entry?.chain.join(''),
    trusted,
    ...(stores.length > 0 && { alsoTrusted: stores.flatMap(trustedCertificates) }),
    minVersion: versions?.includes('TLSv1.2') === false ? 'TLSv1.3' : 'TLSv1.2',
    maxVersion: versions?.includes('TLSv1.3') === false ? 'TLSv1.2' : 'TLSv1.3',
    ciphers: ciphers?.join(':'),
  }
}

const NEWLINE = Buffer.from('\n')

async function openStore(
  store: StoreSettings,
  read: ReadFile,
): Promise<Awaited<ReturnType<typeof readKeyStore>>> {
  const { file, keyFile, passwordFile, keyPassword } = store
  const files = keyFile === undefined || keyFile === file ? [file] : [file, keyFile]
  const parts = await Promise.all(files.map(path => readNamed(store, path, read)))
  const bytes = Buffer.concat(parts.flatMap((part, at) => (at === 0 ? [part] : [NEWLINE, part])))
  let { password = '' } = store
  if (passwordFile !== undefined) {
    const bytes = await readNamed(store, passwordFile, read)
    password = passwordIn({ ...store, file: passwordFile }, bytes).replace(/\r?\n$/, '')
  }
  try {
    return await readKeyStore(bytes, { store: password, key: keyPassword })
  } catch (error) {
    if (error instanceof KeyStoreError) throw storeError(store, error.message)
    throw error
  }
}

function passwordIn(store: StoreSettings, bytes: Uint8Array): string {
  try {
    return textOfFile(bytes)
  } catch (error) {
    if (error instanceof RangeError) throw storeError(store, error.message)
    throw error
  }
}

async function readNamed(store: StoreSettings, path: string, read: ReadFile): Promise<Uint8Array> {
  const bytes = await read(path).catch((error: unknown) => {
    throw storeError({ ...store, file: path }, (error as Error).message)
  })
  if (bytes === undefined) throw storeError({ ...store, file: path }, 'no such file')
  return bytes
}

function storeError(store: StoreSettings | undefined, text: string): KeyStoreError {
  const name = store?.name === undefined ? '' : `${store.name}: `
  return new KeyStoreError(`${name}${store?.file}: ${text}`)
}
