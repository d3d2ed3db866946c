/**
 * A fake `baton server` for tests of `--ensemble`. It answers `srvr` on the client port from its
 * zoo.cfg. Files next to zoo.cfg change its behavior: with `fails` it prints that file and exits,
 * and with `stubborn` it ignores SIGTERM.
 */
import { existsSync, readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { dirname, join } from 'node:path'

const file = process.argv.at(-1)
const text = readFileSync(file, 'utf8')
const port = Number(/^clientPort=(\d+)$/m.exec(text)?.[1])
const id = readFileSync(join(/^dataDir=(.*)$/m.exec(text)?.[1] ?? '', 'myid'), 'utf8').trim()
const beside = name => join(dirname(file), name)
const mode = text.includes('peerType=observer') ? 'observer' : id === '2' ? 'leader' : 'follower'

if (existsSync(beside('fails'))) {
  console.error(readFileSync(beside('fails'), 'utf8').trim())
  process.exit(1)
}
if (existsSync(beside('stubborn'))) process.on('SIGTERM', () => {})
process.stdin.on('end', () => process.exit(0)).resume()
console.error(
  JSON.stringify({
    level: 'info',
    time: '2026-01-02T03:04:05.678Z',
    component: 'server',
    args: process.argv.slice(2).join(' '),
    msg: 'serving',
  }),
)
const server = createServer({ allowHalfOpen: true }, link => {
  link.on('error', () => {})
  link.on('data', () => link.end(`Zookeeper version: x\nMode: ${mode}\n`))
})
server.listen(port, '127.0.0.1')
