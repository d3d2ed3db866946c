import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { Ensemble } from '../../../support/ensemble.ts'
import { javaCommand } from '../../../support/java.ts'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'
import { servers } from './kinds.ts'
import { clientOf } from './stage.ts'

const teardown = new Teardown()
afterAll(() => teardown.run())

test("Curator's EnsembleTracker learns the new servers when a reconfig removes the only server in its connect string", async () => {
  const { path: directory, remove } = temporaryDirectory('ensemble-curator')
  teardown.add(remove)
  const extra = ['reconfigEnabled=true', 'skipACL=yes']
  const ensemble = await Ensemble.create({ directory, servers: servers('bbbb'), teardown, extra })
  const [first, second, third, fourth] = ensemble.servers
  const text = readFileSync(fourth.configurationFile, 'utf8')
  const lineOf = ({ sid, connectString }) =>
    `${new RegExp(`^server\\.${sid}=.*$`, 'm').exec(text)[0]};${connectString}`
  const old = [first, second, third]
  for (const server of old) server.configureList([1, 2, 3])
  for (const server of old) server.start()
  await ensemble.serving(old)
  fourth.start()
  await ensemble.serving()
  const client = clientOf(teardown, second)
  await client.reconfig({ members: old.map(lineOf) })

  const program = javaCommand('curator', join(ROOT, 'test/real/peers/java/TracksEnsemble.java'))
  const curator = teardown.start({
    name: 'curator',
    command: [...program, first.connectString],
    logFile: join(directory, 'curator.log'),
  })
  const watch = [curator]
  const takesUp = members => {
    const said = `servers ${members.map(({ connectString }) => connectString).join()}.`
    return until(`Curator says: ${said}`, () => curator.log.includes(said), { watch })
  }
  await takesUp(old)
  await client.reconfig({ joining: [lineOf(fourth)], leaving: [1] })
  await takesUp([second, third, fourth])

  await first.kill()
  await ensemble.serving([second, third, fourth])
  const other = clientOf(teardown, fourth)
  await other.create('/ping', null)
  const isAnswered = async () => (await other.getChildren('/')).children.includes('pong')
  await until('Curator writes through another server', isAnswered, { watch })
})
