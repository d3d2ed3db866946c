import { NetworkError, wrapNetwork } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { isWebPortClosed } from './journal-web-ports.ts'

const address = { host: 'jn1', port: 8480 }
const failWith = code => () => Promise.reject(new NetworkError(code, address, code))

test.each([
  ['refuses connections', { listens: false }, true],
  ['drops all packets', { isCut: true }, true],
  ['accepts a connection, but never answers', {}, false],
  ['loses the first attempt', { errors: ['ETIMEDOUT'] }, false],
  ['cannot be tried without file descriptors', { errors: ['EMFILE', 'EMFILE'] }, false],
  ['has a name that does not resolve just now', { errors: ['ENOTFOUND', 'ENOTFOUND'] }, false],
])('a web port that %s is judged by its connections alone', async (_, site, isClosed) => {
  const { listens = true, isCut = false, errors = [] } = site
  const sim = new Simulation({ seed: 1 })
  sim.host('jn1').spawn('journalnode', async ({ network }) => {
    if (listens) await network.listen(address, () => {})
  })
  await sim.runFor(10)
  if (isCut) sim.network.cut('nn2', 'jn1')
  const failures = errors.map(failWith)
  let found
  sim.host('nn2').spawn('zkfc', async runtime => {
    const connect = (...args) => failures.shift()?.() ?? runtime.network.connect(...args)
    const network = wrapNetwork(runtime.network, { connect })
    const port = { url: 'http://jn1:8480', address }
    found = await isWebPortClosed({ access: { ...runtime, network }, network }, port)
  })
  await sim.runFor(1_500)
  expect(found).toBe(isClosed)
})
