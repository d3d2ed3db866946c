import { freePort, until } from './child.ts'
import type { Teardown } from './child.ts'
import { EnsembleServer } from './ensemble-server.ts'
import type { JavaOptions } from './ensemble-server.ts'

export type CoordinationKind = 'baton' | 'apache'

/** Starts a standalone server, Baton or Apache ZooKeeper, and waits until it serves. */
export async function startCoordination(
  kind: CoordinationKind,
  options: {
    readonly directory: string
    readonly teardown: Teardown
    /** Additional lines for zoo.cfg. */
    readonly extra?: readonly string[]
    readonly java?: JavaOptions
  },
): Promise<EnsembleServer> {
  const { directory, teardown, extra = [], java = {} } = options
  const client = { host: '127.0.0.1', port: await freePort() }
  const place = { sid: 1, directory, client, lines: [...SERVER_LINES, ...extra] }
  const server = new EnsembleServer(place, kind, { java, teardown })
  const child = server.start()
  await until(`the ${kind} server serves`, () => server.mode(), { watch: [child] })
  return server
}

/** The lines that every zoo.cfg of the tests has. */
export const SERVER_LINES: readonly string[] = [
  'tickTime=2000',
  'admin.enableServer=false',
  '4lw.commands.whitelist=ruok,srvr,stat,mntr,isro,conf',
]
