#!/usr/bin/env node
import { main } from './main.ts'
import { nodeIo } from './node-io.ts'

const END_CHECK_MS = 200

let wasSignalled = false
const io = nodeIo(() => (wasSignalled = true))
process.exitCode = await main(process.argv.slice(2), io)
// Exit explicitly, because a leftover timer or connection must not keep the process alive: a
// controller that exits late is restarted late and loses the active role. Wait until pending output
// is written, except after a stop signal, when the program that reads the output may never read
// again.
setInterval(() => {
  const pendingBytes = process.stdout.writableLength + process.stderr.writableLength
  if (pendingBytes === 0 || wasSignalled) process.exit()
}, END_CHECK_MS).unref()
process.stdin.unref?.()
