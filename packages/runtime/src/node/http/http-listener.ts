/** Accepts the plaintext or TLS connections of a web server. */
import type { Server as HttpServer } from 'node:http'
import type { Socket } from 'node:net'
import type { Address } from '../../network/address.ts'
import { formatAddress } from '../../network/address.ts'
import type { HttpServer as WebPort } from '../../http/http.ts'
import type { Logger } from '../../logging/logger.ts'
import type { TlsSource } from '../../security/tls.ts'
import { listenAt } from '../network/listen-at.ts'
import { NodeNetwork } from '../network/node-network.ts'
import { checkTls, plainAddress, TlsAcceptor } from '../tls/node-tls.ts'

/**
 * Listens on `address` and hands each connection to `server`, which does not listen itself. Rejects
 * with a `NetworkError` if the address cannot be bound.
 */
export async function listenHttp(
  server: HttpServer,
  address: Address,
  { tls, logger }: { readonly tls: TlsSource | undefined; readonly logger: Logger },
): Promise<WebPort> {
  const onAccepted = (socket: Socket): void => void server.emit('connection', socket)
  const secure = tls === undefined ? undefined : behindTls(address, tls, { logger, onAccepted })
  // Track every socket here, because the HTTP server does not know about sockets that are still in
  // the TLS handshake.
  const open = new Set<Socket>()
  const onConnection = (socket: Socket): void => {
    open.add(socket)
    socket.once('close', () => open.delete(socket))
    if (secure === undefined) onAccepted(socket)
    else secure.accept(socket)
  }
  const { port, close } = await listenAt(address, {
    logger,
    resolve: host => new NodeNetwork().resolve(host),
    sockets: {
      noDelay: true,
      allowHalfOpen: secure === undefined,
      pauseOnConnect: secure !== undefined,
    },
    onConnection,
  })
  // The HTTP server gets its connections from our own listener and never calls `listen`. But Node
  // enforces a server's request timeouts only after its `listening` event, so emit that event here.
  server.emit('listening')
  return {
    address: { host: address.host, port },
    close: async () => {
      close()
      server.close()
      const closed = [...open].map(
        socket => new Promise(resolve => socket.once('close', resolve).destroy()),
      )
      await Promise.all(closed)
    },
  }
}

function behindTls(
  address: Address,
  tls: TlsSource,
  { logger, onAccepted }: { logger: Logger; onAccepted: (socket: Socket) => void },
): TlsAcceptor {
  checkTls(tls())
  return new TlsAcceptor({
    tls,
    acceptsPlain: false,
    onAccepted,
    onRefused: (remote, why) => {
      const fields = { address: formatAddress(address), remote: plainAddress(remote) }
      logger.debug(fields, `TLS handshake with a client failed: ${why}`)
    },
  })
}
