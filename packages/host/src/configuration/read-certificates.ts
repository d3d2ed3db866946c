/**
 * Reads the certificates that this host's daemons present, with those of their chains, and tries
 * them against this host's trust stores for the same connections.
 */
import { X509Certificate } from 'node:crypto'
import type { Certificate, Certificates, Files, Server, Site } from '@baton/diagnosis/check'
import { ConfigurationError, httpPolicy, openTls } from '@baton/hadoop'
import { openWebClientTls, openWebServerTls, type TlsRuntime } from '@baton/hadoop'
import { silentLogger, type TlsOptions, type TlsSource } from '@baton/runtime'
import { findJavaError, judgeChain, tlsFault } from '@baton/runtime/node'
import { subjectOf, type StoreSettings } from '@baton/security'
import { openZooKeeperTls } from '@baton/zkfc'
import { findHostFault, type Fault } from './quorum-certificate.ts'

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
    certificates: distinct(found.flatMap(one => one.certificates)),
    refused: distinct(found.flatMap(one => one.refused)),
    unfit: distinct(found.flatMap(one => one.unfit)),
    nowMs: clock.wallTime(),
  }
}

/** A coordination server usually presents the same certificate on both sides of its connections. */
function distinct<Item>(items: readonly Item[]): readonly Item[] {
  return [...new Map(items.map(item => [JSON.stringify(item), item])).values()]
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
  /** The side of a connection that presents the certificate. The default is the server. */
  readonly side?: 'client' | 'server'
  /** Makes the further checks of the peers on that port. */
  readonly findFault?: (pem: string, trusted?: readonly string[]) => Fault | undefined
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
      findFault(pem, trusted) {
        const fault = httpPolicy(conf).http ? undefined : findJavaError(pem, trusted)
        return fault === undefined ? undefined : { kind: 'java', fault }
      },
    },
    store('ssl.client.keystore.location', () =>
      httpPolicy(conf).https ? openWebClientTls(conf, runtime) : undefined,
    ),
    store('hadoop.zk.ssl.keystore.location', () => openZooKeeperTls(conf, runtime)),
  ]
}

function storesOfServer(server: Server, runtime: TlsRuntime): readonly KeyStore[] {
  const store = (kind: 'keyStore' | 'trustStore', settings: StoreSettings | undefined): Store => ({
    key: settings?.name ?? '',
    findFile: () => settings?.file,
    open: () => openTls(runtime, { [kind]: settings }),
  })
  const { clients, peers, toPeers } = server.config.tls
  const asPeer = (side: 'client' | 'server'): KeyStore => {
    const [presenter, judge] = side === 'server' ? [peers, toPeers] : [toPeers, peers]
    return {
      ...store('keyStore', presenter?.keyStore),
      trustStore: store('trustStore', judge?.trustStore),
      side,
      findFault: pem => findHostFault(server, side, pem),
    }
  }
  return [
    // Clients may have another authority than the servers, so their trust store says nothing here.
    store('keyStore', clients?.keyStore),
    asPeer('server'),
    ...(peers?.clientAuth === 'none' ? [] : [asPeer('client')]),
  ]
}

async function examine(keyStore: KeyStore): Promise<Omit<Certificates, 'nowMs'>> {
  const own = await openStore(keyStore)
  const pem = own?.tls.certificates
  if (own === undefined || pem === undefined) return { certificates: [], refused: [], unfit: [] }
  const chain = (pem.match(PEM_BLOCK) ?? []).map(block => new X509Certificate(block))
  const certificates = chain.map(one => describe(own, one))
  const leaf = certificates.slice(0, 1)
  const trust = keyStore.trustStore && (await openStore(keyStore.trustStore))
  const trusted = trust?.tls.trusted
  const fault = keyStore.findFault?.(pem, trusted)
  const unfit = fault === undefined ? [] : leaf.map(certificate => ({ ...certificate, ...fault }))
  if (trust === undefined) return { certificates, refused: [], unfit }
  const { side = 'server' } = keyStore
  const options = side === 'client' ? { ...own.tls, trusted } : { trusted }
  const { authorities, error } = await judgeChain(pem, side, options)
  const refused = (error === undefined ? [] : leaf).map(certificate => ({
    ...certificate,
    trustStoreFile: trust.file,
    fault: tlsFault(error),
    hasTrustedAuthority: authorities.length > 0,
  }))
  const ofTrustStore = authorities
    .filter(({ raw }) => !chain.some(one => one.raw.equals(raw)))
    .map(one => ({ ...describe(trust, one), isAuthority: true }))
  return { certificates: [...certificates, ...ofTrustStore], refused, unfit }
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
