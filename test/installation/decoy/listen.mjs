// The process of the decoy. It listens on the usual ports of a cluster, and records every connection.
import { once } from 'node:events'
import { appendFileSync } from 'node:fs'
import { createServer } from 'node:net'

const PORTS = [2181, 2888, 3888, 8019, 8020, 8080, 8480, 8485, 9000, 9870]

for (const port of PORTS) {
  const server = createServer(socket => {
    appendFileSync('/tmp/contacts', `connected to port ${port}\n`)
    socket.destroy()
  })
  await once(server.listen(port), 'listening')
}
console.log('ready')
