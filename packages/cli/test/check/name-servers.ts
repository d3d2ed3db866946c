import { isIpLiteral, NetworkError, wrapNetwork } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import type { CliIo } from '../../src/index.ts'

/** Returns a runtime on which only the given names resolve, so that no test waits for a name server. */
export function withNames(names: Readonly<Record<string, string>> = {}): Pick<CliIo, 'runtime'> {
  const resolve = async (host: string): Promise<readonly string[]> => {
    const ip = isIpLiteral(host) ? host : { localhost: '127.0.0.1', ...names }[host]
    if (ip === undefined) throw new NetworkError('ENOTFOUND', { host, port: 0 }, 'no such name')
    return [ip]
  }
  return {
    runtime: async logger => {
      const runtime = createNodeRuntime(logger === undefined ? {} : { logger })
      const network = wrapNetwork(runtime.network, { resolve, reverse: async ip => ip })
      return { ...runtime, network }
    },
  }
}
