import { expect, test } from 'vitest'
import { aFollower, serveAlone, withEnsemble } from '../../../test/support/ensemble-world.ts'

/** Makes the quorum port of server 3, which has the best vote, unreachable while `port.isLost`. */
function losing(port) {
  return ({ network }) => {
    if (network.process.host.name !== 's3') return
    const listen = network.listen.bind(network)
    network.listen = (address, onConnection) =>
      listen(address, link => {
        if (address.port !== 2888 || !port.isLost) return onConnection(link)
        port.lostCount = (port.lostCount ?? 0) + 1
        link.destroy()
      })
  }
}

test('a server that nobody can connect to stands aside, and follows the leader of the others', () => {
  const port = { isLost: false }
  return withEnsemble(
    async world => {
      await aFollower(world)
      port.isLost = true
      for (const sid of [1, 2]) world.kill(sid)
      await world.sleep(10_000)
      for (const sid of [1, 2]) world.start(sid)
      await serveAlone(world, [1, 2])
      expect(port.lostCount).toBeGreaterThan(0)
      await world.until('it follows', 20_000, async () => (await world.mode(3)) === 'follower')
    },
    { prepare: losing(port) },
  )
})

test('a server does not stand aside while the others have no majority without it', () => {
  const port = { isLost: false }
  return withEnsemble(
    async world => {
      await serveAlone(world, [2, 3])
      world.kill(1)
      // Server 1 misses an epoch.
      world.kill(2)
      world.start(2)
      await serveAlone(world, [2, 3])
      const messages = []
      world.sim.onLog = ({ message }) => messages.push(message)
      port.isLost = true
      world.kill(2)
      world.start(1)
      await world.until('many rounds fail', 60_000, async () => port.lostCount > 10)
      port.isLost = false
      await serveAlone(world, [1, 3])
      expect(messages.join()).not.toContain('elected repeatedly')
    },
    { prepare: losing(port) },
  )
})
