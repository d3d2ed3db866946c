#!/usr/bin/env node
import { main } from './main.ts'
import { nodeIo } from './shared/io/node-io.ts'

const END_CHECK_MS = 200

let wasSignalled = false
const io = nodeIo(() => (wasSignalled = true))
process.exitCode = await main(process.argv.slice(2), io)
// Exit explicitly, because a leftover timer or connection could keep the process alive. That would
// delay the restart of a failover controller, and its NameNode could lose the active role. Before
// exiting, wait until all pending output is written. Do not wait after a stop signal, because the
// program that reads the output may have stopped reading.
setInterval(() => {
  const pendingBytes = process.stdout.writableLength + process.stderr.writableLength
  if (pendingBytes === 0 || wasSignalled) process.exit()
}, END_CHECK_MS).unref()
process.stdin.unref?.()
