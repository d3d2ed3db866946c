/**
 * Reads the certificates that this host's daemons present, with those of their chains, and tries
 * them against this host's trust stores for the same connections.
 */
import { X509Certificate } from 'node:crypto'
import type { Certificate, Certificates, Files, Server, Site } from '@baton/diagnosis/check'
import { ConfigurationError, httpPolicy, openTls } from '@baton/hadoop'
import { openWebClientTls, openWebServerTls, type TlsRuntime } from '@baton/hadoop'
import { silentLogger, type TlsOptions, type TlsSource } from '@baton/runtime'
import { judgeChain, tlsFault } from '@baton/runtime/node'
import { subjectOf, type StoreSettings } from '@baton/security'
import { openZooKeeperTls } from '@baton/zkfc'

const PEM_BLOCK = /-----BEGIN[^]+?-----END.*?-----/g

export async function readCertificates(
  { disk, clock }: TlsRuntime,
  { sites, servers }: Pick<Files, 'sites' | 'servers'>,
): Promise<Certificates> {
  const runtime = { disk, clock, logger: silentLogger }
  const stores = [
    ...sites.filter(({ isHere }) => isHere).flatMap(site => storesOfSite(site, runtime)),
    ...servers.filter(({ isHere }) => isHere).flatMap(server => storesOfServer(server, runtime)),
  ]
  const found = await Promise.all(stores.map(examine))
  return {
    certificates: found.flatMap(one => one.certificates),
    refused: found.flatMap(one => one.refused),
    nowMs: clock.wallTime(),
  }
}

interface Store {
  readonly key: string
  readonly findFile: () => string | undefined
  /** Resolves to undefined if the configuration does not use the store. */
  readonly open: () => Promise<TlsSource | undefined> | undefined
}

interface KeyStore extends Store {
  /** The trust store with which this host judges the certificates of its peers on that port. */
  readonly trustStore?: Store | undefined
  /** True if the certificate meets that trust store not only as a server's, but also as a client's. */
  readonly isAlsoClient?: boolean
}

interface OpenStore extends Pick<Certificate, 'key' | 'file'> {
  readonly tls: TlsOptions
}

function storesOfSite({ conf }: Site, runtime: TlsRuntime): readonly KeyStore[] {
  const store = (key: string, open: Store['open']): Store => ({
    key,
    open,
    findFile: () => conf.getPath(key),
  })
  return [
    {
      ...store('ssl.server.keystore.location', () =>
        httpPolicy(conf).https ? openWebServerTls(conf, runtime) : undefined,
      ),
      // While HTTP is open too, the daemons use that among themselves.
      trustStore: store('ssl.client.truststore.location', () =>
        httpPolicy(conf).http ? undefined : openWebClientTls(conf, runtime),
      ),
    },
    store('ssl.client.keystore.location', () =>
      httpPolicy(conf).https ? openWebClientTls(conf, runtime) : undefined,
    ),
    store('hadoop.zk.ssl.keystore.location', () => openZooKeeperTls(conf, runtime)),
  ]
}

function storesOfServer({ config: { tls } }: Server, runtime: TlsRuntime): readonly KeyStore[] {
  const store = (kind: 'keyStore' | 'trustStore', settings: StoreSettings | undefined): Store => ({
    key: settings?.name ?? '',
    findFile: () => settings?.file,
    open: () => openTls(runtime, { [kind]: settings }),
  })
  const { clients, peers } = tls
  return [
    // Clients may have another authority than the servers, so their trust store says nothing here.
    store('keyStore', clients?.keyStore),
    {
      ...store('keyStore', peers?.keyStore),
      trustStore: store('trustStore', peers?.trustStore),
      isAlsoClient: peers?.clientAuth !== 'none',
    },
  ]
}

async function examine(keyStore: KeyStore): Promise<Omit<Certificates, 'nowMs'>> {
  const own = await openStore(keyStore)
  const pem = own?.tls.certificates
  if (own === undefined || pem === undefined) return { certificates: [], refused: [] }
  const chain = (pem.match(PEM_BLOCK) ?? []).map(block => new X509Certificate(block))
  const certificates = chain.map(one => describe(own, one))
  const trust = keyStore.trustStore && (await openStore(keyStore.trustStore))
  if (trust === undefined) return { certificates, refused: [] }
  const { trusted } = trust.tls
  let { authorities, error } = await judgeChain(pem, 'server', { trusted })
  if (error === undefined && keyStore.isAlsoClient === true)
    ({ authorities, error } = await judgeChain(pem, 'client', { ...own.tls, trusted }))
  const refused = certificates.slice(0, error === undefined ? 0 : 1).map(certificate => ({
    ...certificate,
    trustStoreFile: trust.file,
    fault: tlsFault(error),
    hasTrustedAuthority: authorities.length > 0,
  }))
  const ofTrustStore = authorities
    .filter(({ raw }) => !chain.some(one => one.raw.equals(raw)))
    .map(one => ({ ...describe(trust, one), isAuthority: true }))
  return { certificates: [...certificates, ...ofTrustStore], refused }
}

function describe({ key, file }: OpenStore, { raw, validTo }: X509Certificate): Certificate {
  const date = new Date(validTo)
  const end = `${date.toISOString().slice(0, 16).replace('T', ' at ')} UTC`
  return { key, file, subject: subjectOf(raw), endMs: date.getTime(), end }
}

async function openStore({ key, findFile, open }: Store): Promise<OpenStore | undefined> {
  try {
    const file = findFile()
    if (file === undefined) return undefined
    const source = await open()
    return source && { key, file, tls: source() }
  } catch (error) {
    // The trial of a daemon's start reports the stores that the daemon needs and cannot open.
    if (error instanceof ConfigurationError) return undefined
    throw error
  }
}
