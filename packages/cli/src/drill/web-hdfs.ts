/** Accesses the namespace of real NameNodes by WebHDFS, so that no HDFS client is needed. */
import { askHttp, HttpError, type HttpAccess } from '@baton/runtime'
import { RunFailure } from '../shared/processes/until.ts'
import type { Namespace } from '../demo/measure/writer.ts'

/**
 * The timeout of one WebHDFS write. After it, the drill treats the outcome of the write as unknown
 * and tries the next NameNode.
 */
const WRITE_MS = 1_000
const READ_MS = 10_000
const FIRST_MS = 30_000
/** The size limit of a response. Listing a drill's directory takes about 300 bytes per entry. */
const BYTES_MAX = 256 * 1024 * 1024

interface FileStatuses {
  readonly FileStatus: readonly { readonly pathSuffix: string }[]
}

interface WebHdfsOptions {
  readonly access: HttpAccess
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
  readonly withinMs: number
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
    const question = { path: '/', operation: 'GETFILESTATUS', withinMs: FIRST_MS } as const
    const ids = [...this.#options.nameNodes.keys()]
    const answers = await Promise.all(
      ids.map(async id => [id, await this.#ask(id, { method: 'GET', ...question })] as const),
    )
    const answer = new Map(answers).get(nameNode)
    return answer === undefined || 'FileStatus' in answer.body ? undefined : answer.problem
  }

  async makeDirectory(nameNode: string, path: string): Promise<boolean> {
    const question = { path, operation: 'MKDIRS', withinMs: WRITE_MS }
    const answer = await this.#ask(nameNode, { method: 'PUT', ...question })
    return answer.body['boolean'] === true
  }

  async list(nameNode: string, path: string): Promise<ReadonlySet<string>> {
    const question = { path, operation: 'LISTSTATUS', withinMs: READ_MS }
    const answer = await this.#ask(nameNode, { method: 'GET', ...question })
    const statuses = answer.body['FileStatuses'] as FileStatuses | undefined
    if (statuses === undefined) {
      throw new RunFailure(
        `${nameNode} cannot list ${path}, so the drill cannot check for lost writes`,
      )
    }
    return new Set(statuses.FileStatus.map(({ pathSuffix }) => pathSuffix))
  }

  async remove(nameNode: string, path: string): Promise<boolean> {
    const question = { path, operation: 'DELETE&recursive=true', withinMs: READ_MS }
    const answer = await this.#ask(nameNode, { method: 'DELETE', ...question })
    return answer.body['boolean'] === true
  }

  close(): void {}

  async #ask(nameNode: string, question: Question): Promise<Answer> {
    const { method, path, operation, withinMs } = question
    const { access, nameNodes, user } = this.#options
    const web = nameNodes.get(nameNode)
    if (web === undefined) return { body: {}, problem: 'it is not in the configuration' }
    const name = user === undefined ? '' : `&user.name=${encodeURIComponent(user)}`
    const url = `${web}/webhdfs/v1${encodeURI(path)}?op=${operation}${name}`
    try {
      const answer = await askHttp(access, url, { method, withinMs, bytesMax: BYTES_MAX })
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
