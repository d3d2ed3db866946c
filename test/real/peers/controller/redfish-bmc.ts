import { once } from 'node:events'
import { createServer } from 'node:https'
import { json } from 'node:stream/consumers'
import { pemOf } from '../../../support/certificates.ts'
import type { Teardown } from '../../../support/child.ts'

export const BMC_PASSWORD = 'only for the BMC'
const SYSTEM = '/redfish/v1/Systems/1'
const RESET = `${SYSTEM}/Actions/ComputerSystem.Reset`

/** Starts the Redfish service of a simulated BMC on loopback. It records every power command. */
export async function startBmc(teardown: Teardown, cutPower: () => Promise<unknown>) {
  const bmc = { port: 0, power: 'On', commands: [], readCount: 0, isSilent: false, waitingCount: 0 }
  const server = createServer(
    { key: pemOf('own'), cert: pemOf('own') },
    async (request, response) => {
      if (request.headers.authorization !== `Basic ${btoa(`fencer:${BMC_PASSWORD}`)}`)
        return response.writeHead(401).end()
      if (bmc.isSilent) {
        bmc.waitingCount += 1
        return response.on('close', () => (bmc.waitingCount -= 1))
      }
      if (request.method === 'POST') {
        bmc.commands.push((await json(request)).ResetType)
        await cutPower()
        bmc.power = 'Off'
        return response.writeHead(204).end()
      }
      if (request.url === SYSTEM) bmc.readCount += 1
      const pages = {
        '/redfish/v1': { Systems: { '@odata.id': '/redfish/v1/Systems' } },
        '/redfish/v1/Systems': { Members: [{ '@odata.id': SYSTEM }] },
        [SYSTEM]: {
          PowerState: bmc.power,
          Actions: { '#ComputerSystem.Reset': { target: RESET } },
        },
      }
      response.end(JSON.stringify(pages[request.url]))
    },
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  teardown.add(() => server.close().closeAllConnections())
  bmc.port = server.address().port
  return bmc
}
