/**
 * Keeps servers busy with pipelined reads. This is a process of its own, because a faster server
 * would otherwise slow down the clients that are measured. The parent sends the description of the
 * load, and every later message is answered with the number of replies so far.
 */
import { once } from 'node:events'
import { connect } from 'node:net'
import { connect as connectTls } from 'node:tls'

const [{ servers, tls, connectRequest, batch, readCount, replyBytes }] = await once(
  process,
  'message',
)
const buffer = Buffer.allocUnsafe(65_536)
let readBytes = 0

/** Opens a session, and returns a function that starts its reads. */
function open(server) {
  let dueBytes
  return new Promise(resolve => {
    const start = () => {
      dueBytes += readCount * replyBytes
      socket.write(batch)
    }
    const callback = count => {
      if (dueBytes === undefined) {
        dueBytes = 0
        return resolve(start)
      }
      readBytes += count
      dueBytes -= count
      if (dueBytes === 0) start()
    }
    const options = { ...server, ...tls, noDelay: true, onread: { buffer, callback } }
    const socket = tls === undefined ? connect(options) : connectTls(options)
    socket.on('end', () => socket.destroy(new Error('the server has closed a busy connection')))
    socket.write(connectRequest)
  })
}

for (const start of await Promise.all(servers.map(open))) start()
process.on('message', () => process.send(readBytes / replyBytes))
process.on('disconnect', () => process.exit())
process.send(0)
