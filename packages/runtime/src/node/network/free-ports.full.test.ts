import { connect } from 'node:net'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { freePorts } from './free-ports.ts'

const MODULE = new URL('./free-ports.ts', import.meta.url).href
/** A script that prints 60 ports and keeps running. */
const ANOTHER = `
import { freePorts } from '${MODULE}'
process.send(await freePorts(60))
setInterval(() => {}, 1_000)
`

/** Starts another process that keeps running, and returns the ports that it received. */
async function another() {
  const flags = ['--conditions=source', '--import', 'tsx', '--input-type=module']
  const options = { ipc: true, reject: false }
  const child = execa(process.execPath, [...flags, '-e', ANOTHER], options)
  return { ports: await child.getOneMessage(), child }
}

test('processes that call freePorts at the same time get different ports, even if nothing listens on those ports yet', async () => {
  const others = await Promise.all(Array.from({ length: 6 }, another))
  try {
    const all = [...(await freePorts(60)), ...others.flatMap(({ ports }) => ports)]
    expect(all).toHaveLength(7 * 60)
    expect(new Set(all).size).toBe(all.length)
  } finally {
    for (const { child } of others) child.kill('SIGKILL')
  }
})

test('nothing listens on a port that freePorts returns', async () => {
  const [port = 0] = await freePorts(1)
  const refused = await new Promise(resolve => {
    connect(port, '127.0.0.1')
      .once('error', error => resolve((error as NodeJS.ErrnoException).code))
      .once('connect', () => resolve('connected'))
  })
  expect(refused).toBe('ECONNREFUSED')
})
