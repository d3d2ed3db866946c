/**
 * Keeps the servers that a client may go to in step with the ensemble, whose list can be changed while it
 * serves (`reconfig`; Curator's `EnsembleTracker`). Those of the connect string stay among them: they may be
 * names for whichever server is there.
 */
import { formatAddress } from '@baton/runtime'
import type { Address, Cancel } from '@baton/runtime'
import { parseConnectString } from './connect-string.ts'
import type { ZooKeeper } from './zookeeper.ts'

export interface TrackEnsembleOptions {
  /** With which the client began. */
  readonly connectString: string
  /** Told of each new list, as a connect string. */
  readonly onServers?: (servers: string) => void
}

const LINE = /^server\.\d+=(\[[^\]]+\]|[^:]+):\d+:\d+[^;]*;(?:([^;]*):)?(\d+)/
const ANY_HOST = /^(?:0\.0\.0\.0|\[[0:]+\])?$/

export function trackEnsemble(
  client: ZooKeeper,
  { connectString, onServers = () => {} }: TrackEnsembleOptions,
): Cancel {
  const { servers: configured } = parseConnectString(connectString)
  let isOver = false
  let present = ''
  const read = (): void => {
    if (isOver || client.state !== 'connected') return
    // What fails goes with the connection, and is asked for again on the next one.
    client.submit({ kind: 'getConfig', watch: read }, (error, value) => {
      if (isOver || error !== undefined) return
      const found = changedServers(String(value?.data ?? ''))
      const all = new Set([...found, ...configured].map(formatAddress))
      const text = [...all].join(',')
      if (found.length === 0 || text === present) return
      present = text
      client.updateServerList(text)
      onServers(text)
    })
  }
  const stopListening = client.onState(state => {
    if (state === 'connected') read()
  })
  read()
  return () => {
    isOver = true
    stopListening()
  }
}

/**
 * Where clients reach the servers of `getConfig`. None where the list is that of the files: who changed
 * nothing keeps what is configured.
 */
export function changedServers(config: string): readonly Address[] {
  // Before the first `reconfig`, the version is 0 or the zxid at which epoch 1 begins.
  if (!/^version=(?!100000000$)[0-9a-f]*[1-9a-f]/m.test(config)) return []
  return config.split('\n').flatMap(line => {
    const [, peer = '', host = '', port] = LINE.exec(line) ?? []
    if (port === undefined) return []
    const name = (ANY_HOST.test(host) ? peer : host).replace(/^\[|\]$/g, '')
    return [{ host: name, port: Number(port) }]
  })
}
