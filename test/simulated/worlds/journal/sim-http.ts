/* An HTTP server on the simulated network. It serves one GET on each connection. */
const PIECE_BYTES = 64 * 1024
const END_OF_HEAD = '\r\n\r\n'
/** A request without authentication headers. */
const PLAIN_GET = { method: 'GET', header: () => undefined }

export function simHttp(network) {
  return async (address, answer) => {
    const listener = await network.listen(address, connection => {
      let head = ''
      connection.onData = bytes => {
        head += new TextDecoder('latin1').decode(bytes)
        if (!head.includes(END_OF_HEAD)) return
        const target = head.split(' ')[1] ?? '/'
        head = ''
        void answer(target, PLAIN_GET).then(result => send(connection, result))
      }
    })
    return { address: listener.address, close: () => listener.close() }
  }
}

async function send(connection, { status, headers, body }) {
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`)
  const head = `HTTP/1.1 ${status} -\r\n${lines.join('')}\r\n`
  connection.send(new TextEncoder().encode(head))
  if (body instanceof Uint8Array) {
    connection.send(body)
    return connection.close()
  }
  const { file, sizeBytes } = body
  for (let at = 0; at < sizeBytes; at += PIECE_BYTES) {
    const bytes = await file.read(at, Math.min(PIECE_BYTES, sizeBytes - at))
    if (!connection.send(bytes)) await new Promise(done => (connection.onDrain = done))
  }
  await file.close()
  connection.close()
}
