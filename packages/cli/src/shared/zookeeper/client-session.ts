/** Opens sessions with the coordination service for commands other than the zkcli shell. */
import { withTls, type BeginSaslLogin, type ZooKeeper } from '@baton/client'
import { readFile, type Disk, type Runtime } from '@baton/runtime'
import { UnusableArgument } from '@baton/runtime/command-errors'
import { EncodingError, textOfFile } from '@baton/security'
import type { CliIo } from '../io/cli-io.ts'
import type { GenericOptions } from '../command-line/generic-options.ts'
import { openClientTls, readClientProperties } from './client-properties.ts'
import { readSaslLogin } from './sasl-login.ts'
import { ZkSession, type SessionOptions } from './session.ts'

const SESSION_TIMEOUT_MS = 30_000
const AUTH_BYTES_MAX = 64 * 1024

/** Sets up TLS and a SASL login if ZooKeeper's client properties ask for them. */
export async function clientSetup(
  io: CliIo,
  { overrides }: Pick<GenericOptions, 'overrides'>,
  propertiesFile: string | undefined,
): Promise<{ readonly runtime: Runtime; readonly sasl: BeginSaslLogin | undefined }> {
  const plain = await io.runtime()
  const found = await readClientProperties(io.env, propertiesFile, plain.disk)
  const own = overrides.map(([key, value]) => [key.replace(/^zookeeper\./, ''), value] as const)
  const properties = new Map([...found, ...own])
  const runtime = withTls(plain, await openClientTls(properties, plain))
  return { runtime, sasl: await readSaslLogin(properties, plain.disk) }
}

interface SessionRequest extends Pick<GenericOptions, 'overrides'>, Pick<SessionOptions, 'limits'> {
  readonly io: CliIo
  readonly server: string
  readonly authFile: string | undefined
  /** A properties file, as for `-client-configuration` of zkCli.sh. */
  readonly clientConfiguration?: string | undefined
}

/** Opens a session, runs `task`, and closes the session. */
export async function withSession<T>(
  { io, server, authFile, clientConfiguration, limits, ...generic }: SessionRequest,
  task: (zk: ZooKeeper, runtime: Runtime, sasl: BeginSaslLogin | undefined) => Promise<T>,
): Promise<T> {
  const { runtime, sasl } = await clientSetup(io, generic, clientConfiguration)
  const options = { server, sessionTimeoutMs: SESSION_TIMEOUT_MS, readOnly: false, sasl, limits }
  const session = new ZkSession(runtime, options, text => io.stderr(`${text}\n`))
  try {
    await session.open()
    for (const [scheme, id] of await identitiesIn(runtime.disk, authFile)) {
      await session.zk.addAuth(scheme, Buffer.from(id))
    }
    return await task(session.zk, runtime, sasl)
  } finally {
    await session.close()
  }
}

/**
 * Reads credentials from a file with `digest:user:password` lines. They come from a file because
 * other users could see them on a command line.
 */
async function identitiesIn(
  disk: Disk,
  file: string | undefined,
): Promise<readonly (readonly [scheme: string, id: string])[]> {
  if (file === undefined) return []
  const bytes = await readFile(disk, file, AUTH_BYTES_MAX)
  if (bytes === undefined) throw new UnusableArgument(`${file}: there is no such file`)
  let lines: readonly string[]
  try {
    lines = textOfFile(bytes).trim().split(/\r?\n/)
  } catch (error) {
    if (error instanceof EncodingError) throw new UnusableArgument(`${file}: ${error.message}`)
    throw error
  }
  return lines.map((line, index) => {
    const [, scheme, id] = /^(\w+):(.+)$/.exec(line) ?? []
    if (scheme !== undefined && id !== undefined) return [scheme, id] as const
    // The line may contain a password, so the message does not quote it.
    throw new UnusableArgument(`${file}, line ${index + 1}: expected digest:user:password`)
  })
}
