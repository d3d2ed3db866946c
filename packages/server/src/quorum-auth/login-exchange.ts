/**
 * The SASL exchange between two servers (ZooKeeper 3.9 `SaslQuorumAuthLearner`,
 * `SaslQuorumAuthServer`). Both sides send packets of this form, without a length prefix:
 *
 *   magic (i64), status (i32), token length (i32, -1 for no token), token
 *
 * The connecting server starts. The status is 0 until the accepting server sends 1 for success or
 * -1 for failure.
 */
import { Reader, Writer } from '@baton/jute'
import { CLASS_SASL, SaslError } from '@baton/security'
import type { SaslAcceptance, SaslLogin } from '@baton/security'
import type { ReadAhead } from './read-ahead.ts'

const MAGIC = 0x5f24_3501_3501_edccn
const HEAD_BYTES = 16
/** The first token has a Kerberos ticket of up to 64 KiB, and an authenticator. */
const TOKEN_BYTES_MAX = 96 * 1024
const MAGIC_BYTES = 8
/** ZooKeeper's limit on the rounds of a login. No SASL mechanism needs this many. */
const ROUNDS_MAX = 5
const NO_TOKEN = new Uint8Array(0)

const STATUS = { inProgress: 0, success: 1, error: -1 } as const
type Status = (typeof STATUS)[keyof typeof STATUS]

export class LoginCutOff extends SaslError {
  constructor() {
    super(CLASS_SASL, 'the connection ended during the login')
  }
}

/** Whether the peer starts with a login packet. False if it sends other bytes or disconnects. */
export async function beginsWithLogin(link: ReadAhead): Promise<boolean> {
  return (await link.has(MAGIC_BYTES)) && new Reader(link.bytes).long64() === MAGIC
}

/** Logs in to the other server. Rejects with `GssError` or `SaslError`. */
export async function logIn(link: ReadAhead, login: SaslLogin): Promise<void> {
  let token = await login.evaluate()
  while (token !== undefined) {
    send(link, STATUS.inProgress, token)
    const answer = await receive(link)
    if (answer.status === STATUS.error) throw fault('the other server refused the login')
    token = await login.evaluate(answer.token)
    if (answer.status === STATUS.success && token === undefined) return
  }
  throw fault('the login did not complete on both sides')
}

/**
 * Accepts a peer's login and returns its user name. On failure, notifies the peer and rejects with
 * `GssError` or `SaslError`.
 */
export async function admit(
  link: ReadAhead,
  login: SaslAcceptance,
  mayJoin: (user: string) => boolean,
): Promise<string> {
  try {
    for (let round = 0; round < ROUNDS_MAX; round++) {
      const { token } = await receive(link)
      const challenge = await login.evaluate(token)
      if (login.user === undefined) {
        send(link, STATUS.inProgress, challenge)
        continue
      }
      if (!mayJoin(login.user)) {
        throw fault(`${login.user} does not belong to any host in the server.N lines`)
      }
      send(link, STATUS.success, challenge)
      return login.user
    }
    throw fault('the login takes too many rounds')
  } catch (error) {
    send(link, STATUS.error, NO_TOKEN)
    throw error
  }
}

function send(link: ReadAhead, status: Status, token: Uint8Array | undefined): void {
  const writer = new Writer(HEAD_BYTES + (token?.length ?? 0))
  writer.long64(MAGIC)
  writer.int(status)
  writer.bytes(token ?? null)
  link.send(writer.finish())
}

async function receive(
  link: ReadAhead,
): Promise<{ readonly status: number; readonly token: Uint8Array }> {
  if (!(await link.has(HEAD_BYTES))) throw new LoginCutOff()
  const reader = new Reader(link.take(HEAD_BYTES))
  const magic = reader.long64()
  const status = reader.int()
  const length = Math.max(reader.int(), 0)
  if (magic !== MAGIC || length > TOKEN_BYTES_MAX)
    throw fault('the peer sent an invalid login packet')
  if (!(await link.has(length))) throw new LoginCutOff()
  return { status, token: Uint8Array.from(link.take(length)) }
}

function fault(text: string): SaslError {
  return new SaslError(CLASS_SASL, text)
}
