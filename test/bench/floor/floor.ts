/**
 * Starts the minimal programs that show the floor: the time that the sockets, the disk and the load
 * generator need, and in the case of `floor.mjs` also the time that Node needs.
 */
import { join } from 'node:path'
import type { Address } from '@baton/runtime'
import { freePort, mustRun, until } from '../../support/child.ts'
import type { Teardown } from '../../support/child.ts'
import { ROOT, temporaryDirectory } from '../../support/paths.ts'

export type FloorLanguage = 'node' | 'c'
/** What the programs imitate: a standalone server, three servers, or a JournalNode. */
export type Service = 'alone' | 'ensemble' | 'journal'

const SOURCES = join(ROOT, 'test/bench/floor')

/** Returns the addresses for clients. Those of an ensemble belong to its followers. */
export async function startFloor(
  language: FloorLanguage,
  service: Service,
  teardown: Teardown,
): Promise<readonly Address[]> {
  const directory = temporaryDirectory(`bench-floor-${language}`)
  teardown.add(directory.remove)
  const program =
    language === 'node'
      ? [process.execPath, join(SOURCES, 'floor.mjs')]
      : [await compile(directory.path)]
  const start = async (role: string, ...more: string[]): Promise<Address> => {
    const port = await freePort()
    const log = join(directory.path, `${role}-${port}`)
    const command = [...program, role, log, `${port}`, ...more]
    const child = teardown.start({ name: role, command, logFile: `${log}.out` })
    await until(`the ${role} listens`, () => child.log.includes('listening'), { watch: [child] })
    return { host: '127.0.0.1', port }
  }
  if (service !== 'ensemble') return [await start(service)]
  const leaderPort = `${(await start('leader')).port}`
  return [await start('follower', leaderPort), await start('follower', leaderPort)]
}

async function compile(directory: string): Promise<string> {
  const program = join(directory, 'floor')
  await mustRun(['cc', '-O2', '-o', program, join(SOURCES, 'floor.c')]).catch(cause => {
    throw new Error('cc could not compile floor.c. Install a C compiler, such as gcc.', { cause })
  })
  return program
}
