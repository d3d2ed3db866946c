// The least that a Node program must do to answer the load generator. It uses the same sockets and
// the same synced writes as a coordination server or a JournalNode, but keeps no state and checks
// nothing. `floor.c` is the same program in C.
//
//   node floor.mjs journal  LOG PORT
//   node floor.mjs alone    LOG PORT
//   node floor.mjs leader   LOG PORT
//   node floor.mjs follower LOG PORT LEADER_PORT
//
// The log is written in the thread pool, because a hung disk must not stop a server. Every client
// must wait for each answer, and an ensemble takes only one client.
import { constants, ftruncateSync, openSync, write, writeSync } from 'node:fs'
import { connect, createServer } from 'node:net'

const [role, logPath, port, leaderPort] = process.argv.slice(2)
const GET_DATA = 4
const CLOSE_SESSION = -11
const CALL_ID_OFFSET = 10
const [REQUEST, PROPOSAL, ACK, COMMIT] = ['R', 'P', 'A', 'C'].map(letter => Buffer.from(letter))
const LOG_MEBIBYTES = 64
const RECORD = Buffer.alloc(200, 1)

const log = openSync(logPath, constants.O_RDWR | constants.O_CREAT | constants.O_DSYNC)
// A txn log is preallocated as a sparse file, and an edit log with padding.
const PADDING = Buffer.alloc(role === 'journal' ? 1 << 20 : 0, 0xff)
ftruncateSync(log, LOG_MEBIBYTES << 20)
for (let count = 0; count < LOG_MEBIBYTES; count++) writeSync(log, PADDING)
let logEnd = 0

function append(done) {
  const at = logEnd
  logEnd += RECORD.length
  write(log, RECORD, 0, RECORD.length, at, error => {
    if (error) throw error
    done()
  })
}

/** Takes the bytes of each read before they enter Node's stream, as Baton does. */
function onRead(socket, run) {
  socket.push = bytes => {
    if (bytes === null) socket.destroy()
    else run(bytes)
    return true
  }
  socket.resume()
}

/** Returns a reply of `bytes` bytes that has only its length and one more number. */
function reply(bytes, number, numberAt) {
  const frame = Buffer.allocUnsafe(bytes).fill(0)
  frame.writeInt32BE(bytes - 4)
  frame.writeInt32BE(number, numberAt)
  return frame
}

/** Serves a client that sends one request at a time. `commit` makes a write durable. */
function serveClient(socket, commit) {
  let hasSession = false
  onRead(socket, request => {
    if (!hasSession) {
      hasSession = true
      return socket.write(reply(41, 30_000, 8))
    }
    const xid = request.readInt32BE(4)
    const type = request.readInt32BE(8)
    if (type === CLOSE_SESSION) socket.end()
    else if (type === GET_DATA) socket.write(reply(192, xid, 4))
    else commit(() => socket.write(reply(88, xid, 4)))
  })
}

/** Answers each call of Hadoop RPC with an empty message. */
function serveWriter(socket) {
  onRead(socket, input => {
    // A new connection begins with seven bytes and a frame that has a negative call id.
    let frameAt = input[0] === 'h'.charCodeAt(0) ? 7 : 0
    for (; frameAt < input.length; frameAt += 4 + input.readInt32BE(frameAt)) {
      const zigzag = readVarint(input, frameAt + CALL_ID_OFFSET)
      if (zigzag % 2 === 0) append(() => socket.write(rpcAnswer(zigzag / 2)))
    }
  })
}

function readVarint(bytes, at) {
  return bytes[at] < 0x80 ? bytes[at] : bytes[at] - 0x80 + 0x80 * readVarint(bytes, at + 1)
}

/** The header has the call id, as a varint that is padded to four bytes, and the status SUCCESS. */
function rpcAnswer(id) {
  const varint = [id | 0x80, (id >> 7) | 0x80, (id >> 14) | 0x80, id >> 21]
  return Buffer.from([0, 0, 0, 9, 7, 0x08, ...varint, 0x10, 0, 0])
}

function listen(onSocket) {
  const server = createServer({ noDelay: true }, onSocket)
  server.listen(Number(port), '127.0.0.1', () => process.stdout.write('listening\n'))
}

function lead() {
  const followers = []
  const logged = [0, 0, 0]
  let committed = 0
  const onLogged = server => {
    logged[server] += 1
    if (logged.filter(count => count > committed).length < 2) return
    committed += 1
    for (const follower of followers) follower.write(COMMIT)
  }
  listen(socket => {
    const server = followers.push(socket)
    onRead(socket, packets => {
      for (const packet of packets) {
        if (packet === ACK[0]) onLogged(server)
        if (packet !== REQUEST[0]) continue
        for (const follower of followers) follower.write(PROPOSAL)
        append(() => onLogged(0))
      }
    })
  })
}

function follow() {
  const leader = connect({ port: Number(leaderPort), host: '127.0.0.1', noDelay: true })
  let onCommit
  onRead(leader, packets => {
    for (const packet of packets) {
      if (packet === PROPOSAL[0]) append(() => leader.write(ACK))
      else onCommit?.()
    }
  })
  const commit = done => {
    onCommit = done
    leader.write(REQUEST)
  }
  leader.on('connect', () => listen(socket => serveClient(socket, commit)))
}

const ROLES = {
  journal: () => listen(serveWriter),
  alone: () => listen(socket => serveClient(socket, append)),
  leader: lead,
  follower: follow,
}
ROLES[role]()
