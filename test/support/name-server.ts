import { createSocket } from 'node:dgram'
import { once } from 'node:events'

const TYPE_A = 1
const TYPE_PTR = 12
const HEADER_BYTES = 12

/** The IPv4 addresses of each name. The name of an address is the first one that has it. */
type Zone = Readonly<Record<string, string | readonly string[]>>

/**
 * Starts a name server on port 53 of `ip`, which knows the addresses in `zone` and their names.
 * Set `delayMs` of the result to make it slow, or to Infinity to make it silent.
 */
export async function startNameServer(ip: string, zone: Zone) {
  const socket = createSocket('udp4')
  const server = { delayMs: 0, close: () => void socket.close() }
  socket.on('message', (query, { address, port }) => {
    if (server.delayMs === Infinity) return
    setTimeout(() => socket.send(answer(query, zone), port, address), server.delayMs).unref()
  })
  await once(socket.bind(53, ip), 'listening')
  socket.unref()
  return server
}

function answer(query: Buffer, zone: Zone): Buffer {
  const labels: string[] = []
  let at = HEADER_BYTES
  for (; query[at] > 0; at += query[at] + 1) {
    labels.push(query.toString('latin1', at + 1, at + 1 + query[at]).toLowerCase())
  }
  const type = query.readUInt16BE(at + 1)
  const ipsOf = (host: string): readonly string[] => [zone[host] ?? []].flat()
  const ips = type === TYPE_PTR ? [labels.slice(0, 4).reverse().join('.')] : ipsOf(labels.join('.'))
  const name = Object.keys(zone).find(host => ipsOf(host).includes(ips[0]))
  const records = name === undefined ? [] : ips.map(ip => recordOf(type, name, ip))
  const count = records.filter(record => record.length > 0).length
  const noSuchName = name === undefined ? 3 : 0
  const header = [0x85, 0x80 | noSuchName, 0, 1, 0, count, 0, 0, 0, 0]
  const question = query.subarray(HEADER_BYTES, at + 5)
  return Buffer.concat([
    query.subarray(0, 2),
    Buffer.from(header),
    question,
    Buffer.from(records.flat()),
  ])
}

function recordOf(type: number, name: string, ip: string): readonly number[] {
  if (type !== TYPE_A && type !== TYPE_PTR) return []
  const labels = [...name.split('.'), ''].flatMap(label => [label.length, ...Buffer.from(label)])
  const data = type === TYPE_A ? ip.split('.').map(Number) : labels
  // The record points to the name in the question, and may be cached for a second.
  return [0xc0, HEADER_BYTES, 0, type, 0, 1, 0, 0, 0, 1, 0, data.length, ...data]
}
