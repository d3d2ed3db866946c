/** Accesses the namespace of real NameNodes by WebHDFS, so that no HDFS client is needed. */
import { fetchText, nameNodeAttribute, type WebAccess } from '@baton/hadoop'
import { within, type GetWebTicket } from '@baton/runtime'
import { askHttp, HttpError } from '@baton/runtime/http-client'
import { CommandFailure } from '@baton/runtime/command-errors'
import type { Namespace } from './node/writer.ts'

/** While a write waits, the drill asks this often whether the NameNode is only busy. */
const WRITE_MS = 1_000
const STATE_MS = 500
const ANSWER_MS = 60_000
const STATE = nameNodeAttribute('NameNodeStatus', 'State')
/** The size limit of a response. Listing a drill's directory takes about 300 bytes per entry. */
const BYTES_MAX = 256 * 1024 * 1024

interface FileStatuses {
  readonly FileStatus: readonly { readonly pathSuffix: string }[]
}

interface WebHdfsOptions {
  readonly access: WebAccess
  /** The web address of each NameNode, as `scheme://host:port`. */
  readonly nameNodes: ReadonlyMap<string, string>
  /**
   * The user name for simple authentication. It is undefined with Kerberos, because NameNodes then
   * reject requests that name a user.
   */
  readonly user: string | undefined
}

interface Question {
  readonly method: 'GET' | 'PUT' | 'DELETE'
  readonly signal?: AbortSignal
  readonly path: string
  /** The WebHDFS operation, including its parameters. */
  readonly operation: string
}

interface Answer {
  /** The parsed response, or an empty object if the response was not JSON. */
  readonly body: Readonly<Record<string, unknown>>
  /** The message to show if the body lacks the expected result. */
  readonly problem: string
}

export class WebHdfs implements Namespace {
  readonly #options: WebHdfsOptions

  constructor(options: WebHdfsOptions) {
    this.#options = options
  }

  /**
   * Returns the reason why WebHDFS does not work on this NameNode, or undefined if it works. It
   * also sends a request to the other NameNodes: a NameNode answers its first WebHDFS request
   * slowly, and during the drill that delay would be measured as an outage.
   */
  async probe(nameNode: string): Promise<string | undefined> {
    const question = { path: '/', operation: 'GETFILESTATUS' } as const
    const ids = [...this.#options.nameNodes.keys()]
    const answers = await Promise.all(
      ids.map(async id => [id, await this.#ask(id, { method: 'GET', ...question })] as const),
    )
    const answer = new Map(answers).get(nameNode)
    return answer === undefined || 'FileStatus' in answer.body ? undefined : answer.problem
  }

  /** Gives up a write as soon as the NameNode's web port no longer says that it is active. */
  async makeDirectory(nameNode: string, path: string): Promise<boolean> {
    const { access, nameNodes } = this.#options
    const web = { access, url: nameNodes.get(nameNode) ?? '' }
    const givenUp = new AbortController()
    const { signal } = givenUp
    const asked = this.#ask(nameNode, { method: 'PUT', path, operation: 'MKDIRS', signal })
    while ((await within(access.clock, WRITE_MS, asked)) === undefined) {
      if ((await fetchText(web, STATE, STATE_MS)) !== 'active') givenUp.abort()
    }
    return (await asked).body['boolean'] === true
  }

  async list(nameNode: string, path: string): Promise<ReadonlySet<string>> {
    const question = { path, operation: 'LISTSTATUS' }
    const answer = await this.#ask(nameNode, { method: 'GET', ...question })
    const statuses = answer.body['FileStatuses'] as FileStatuses | undefined
    if (statuses === undefined) {
      throw new CommandFailure(
        `${nameNode} cannot list ${path}, so the drill cannot check for lost writes`,
      )
    }
    return new Set(statuses.FileStatus.map(({ pathSuffix }) => pathSuffix))
  }

  async remove(nameNode: string, path: string): Promise<boolean> {
    const question = { path, operation: 'DELETE&recursive=true' }
    const answer = await this.#ask(nameNode, { method: 'DELETE', ...question })
    return answer.body['boolean'] === true
  }

  close(): void {}

  async #ask(nameNode: string, question: Question): Promise<Answer> {
    const { path, operation, ...request } = question
    const { access, nameNodes, user } = this.#options
    const web = nameNodes.get(nameNode)
    if (web === undefined) return { body: {}, problem: 'it is not in the configuration' }
    const name = user === undefined ? '' : `&user.name=${encodeURIComponent(user)}`
    const url = `${web}/webhdfs/v1${encodeURI(path)}?op=${operation}${name}`
    try {
      const answer = await askHttp(withoutUserName(access), url, {
        ...request,
        withinMs: ANSWER_MS,
        bytesMax: BYTES_MAX,
      })
      const { status, header, text, ticketProblem: why } = answer
      const ticket = why === undefined ? '' : `: ${why}; get a ticket with kinit`
      const isJson = header('content-type')?.includes('json') === true
      const body = (isJson ? JSON.parse(text) : {}) as Answer['body']
      return { body, problem: `its web port answers ${status}${ticket}` }
    } catch (error) {
      if (!(error instanceof HttpError)) throw error
      return { body: {}, problem: `its web port does not answer (${error.message})` }
    }
  }
}

/** A login from a keytab names its principal as the user, which WebHDFS rejects as invalid. */
function withoutUserName(access: WebAccess): WebAccess {
  const { ticketFor } = access
  if (ticketFor === undefined) return access
  const unnamed: GetWebTicket = async (host, options) => ({
    ...(await ticketFor(host, options)),
    userName: undefined,
  })
  return { ...access, ticketFor: unnamed }
}
