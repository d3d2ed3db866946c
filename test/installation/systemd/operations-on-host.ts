/** A program for a booted host. It applies an operation of `setup` to the NameNode, and prints JSON. */
import {
  attributeLines,
  compareProcesses,
} from '../../../packages/setup/src/operations/attributes.ts'
import { findDaemons } from '../../../packages/host/src/daemons/daemons.ts'
import { sideEffectsOf } from '../../../packages/host/src/daemons/side-effects.ts'
import {
  keepOutOfJournal,
  recordStart,
} from '../../../packages/setup/src/operations/start-record.ts'
import {
  startAsRecorded,
  startProblems,
} from '../../../packages/setup/src/operations/start-record.ts'
import { stopDaemon } from '../../../packages/setup/src/operations/stop.ts'
import {
  commandWord,
  environmentFile,
} from '../../../packages/setup/src/operations/unit-writing.ts'
import { waitFor } from '../../../packages/host/src/access/commands.ts'
import { createNodeHost } from '../../../packages/setup/src/node/node-host.ts'
import { asPiped } from '../../../packages/runtime/test/as-piped.ts'

const host = createNodeHost()
const find = () =>
  waitFor(host, 30_000, 'No NameNode runs.', async () => (await findDaemons(host, 'namenode'))[0])
const describe = async ({ process: { pid, env } }) => ({
  attributes: await host.attributes(pid),
  env,
})

const OPERATIONS = {
  effects: async daemon => asPiped(await sideEffectsOf(host, daemon)).map(({ text }) => text),

  /** Like a careless plan, this asks nothing first. */
  async restart(daemon) {
    const record = await recordStart(host, daemon)
    await stopDaemon(host, daemon)
    const problems = await startProblems(host, record)
    await startAsRecorded(host, record)
    return { problems, isNew: (await find()).process.pid !== daemon.process.pid }
  },

  async moveIntoUnit(daemon) {
    const old = await describe(daemon)
    const command = await keepOutOfJournal(host, daemon.process, daemon.process.args)
    const lines = [
      `[Service]\nUser=${daemon.user}\nGroup=${daemon.process.gid}\nEnvironmentFile=/etc/moved.env`,
      `ExecStart=${command.map(commandWord).join(' ')}`,
      ...attributeLines(old.attributes),
    ]
    await host.write({ path: '/etc/moved.env', text: environmentFile(old.env), mode: 0o600 })
    await host.write({
      path: '/etc/systemd/system/moved.service',
      text: lines.join('\n'),
      mode: 0o644,
    })
    await stopDaemon(host, daemon)
    await startAsRecorded(host, {
      kind: 'namenode',
      user: daemon.user,
      by: 'unit',
      unit: 'moved.service',
    })
    return { old: old.attributes, lost: compareProcesses(old, await describe(await find())) }
  },
}

void find()
  .then(OPERATIONS[process.argv[2]])
  .catch(error => ({ error: error.message }))
  .then(result => console.log(JSON.stringify(result)))
