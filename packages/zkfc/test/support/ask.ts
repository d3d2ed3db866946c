import { IpcClient } from '@baton/hadoop'
import { ControlClient } from '../../src/control/control-client.ts'

/** Runs a client on a separate host and returns its result. */
export async function ask(sim, run, user = 'guest') {
  let outcome
  sim.host('admin').spawn('baton', async runtime => {
    const ipc = new IpcClient(runtime, { user })
    const control = new ControlClient(ipc, { rpcTimeoutMs: 5000, connectTimeoutMs: 1000 })
    outcome = await run(control, ipc)
    ipc.close()
  })
  await sim.runUntil(() => outcome !== undefined)
  return outcome
}
