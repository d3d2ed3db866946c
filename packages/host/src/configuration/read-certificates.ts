/** Reads the certificates that this host's daemons present, with those of their chains. */
import { X509Certificate } from 'node:crypto'
import type { Certificate, Certificates, Files, Server, Site } from '@baton/diagnosis/check'
import { ConfigurationError, httpPolicy, openTls } from '@baton/hadoop'
import { openWebClientTls, openWebServerTls, type TlsRuntime } from '@baton/hadoop'
import { silentLogger, type TlsSource } from '@baton/runtime'
import { subjectOf } from '@baton/security'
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
  const chains = await Promise.all(stores.map(readChain))
  return { certificates: chains.flat(), nowMs: clock.wallTime() }
}

interface KeyStore {
  readonly key: string
  readonly findFile: () => string | undefined
  /** Resolves to undefined if the configuration does not use the store. */
  readonly open: () => Promise<TlsSource | undefined> | undefined
}

function storesOfSite({ conf }: Site, runtime: TlsRuntime): readonly KeyStore[] {
  const openers: Readonly<Record<string, KeyStore['open']>> = {
    'ssl.server.keystore.location': () =>
      httpPolicy(conf).https ? openWebServerTls(conf, runtime) : undefined,
    'ssl.client.keystore.location': () =>
      httpPolicy(conf).https ? openWebClientTls(conf, runtime) : undefined,
    'hadoop.zk.ssl.keystore.location': () => openZooKeeperTls(conf, runtime),
  }
  return Object.entries(openers).map(([key, open]) => ({
    key,
    open,
    findFile: () => conf.getPath(key),
  }))
}

function storesOfServer({ config: { tls } }: Server, runtime: TlsRuntime): readonly KeyStore[] {
  return [tls.clients?.keyStore, tls.peers?.keyStore].flatMap(keyStore => {
    if (keyStore === undefined) return []
    const { name: key = '', file } = keyStore
    return { key, findFile: () => file, open: () => openTls(runtime, { keyStore }) }
  })
}

async function readChain({ key, findFile, open }: KeyStore): Promise<readonly Certificate[]> {
  try {
    const file = findFile()
    if (file === undefined) return []
    const source = await open()
    return (source?.().certificates?.match(PEM_BLOCK) ?? []).map(pem => {
      const { raw, validTo } = new X509Certificate(pem)
      const date = new Date(validTo)
      const end = `${date.toISOString().slice(0, 16).replace('T', ' at ')} UTC`
      return { key, file, subject: subjectOf(raw), endMs: date.getTime(), end }
    })
  } catch (error) {
    // The trial of a daemon's start reports the stores that the daemon needs and cannot open.
    if (error instanceof ConfigurationError) return []
    throw error
  }
}
