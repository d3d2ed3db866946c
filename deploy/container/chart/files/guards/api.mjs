/** Calls the API server of Kubernetes as the pod's account, in the pod's namespace. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { request } from 'node:https'
import { text } from 'node:stream/consumers'

const ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount'
const LIMIT_MS = 10_000
const GROUPS = { statefulsets: 'apis/apps/v1', jobs: 'apis/batch/v1' }

/** The account has no right to the request, or was deleted. Repeating the request does not help. */
export class Forbidden extends Error {}

/**
 * Returns the answer to a request for a path such as `pods/NAME`, or undefined if that object does
 * not exist. The empty path is the namespace itself.
 */
export async function callApi(method, path, body) {
  const { KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT, POD_NAMESPACE } = process.env
  const [kind] = path.split(/[/?]/)
  const call = request({
    // This address needs no DNS, which may have been lost with a node.
    host: KUBERNETES_SERVICE_HOST,
    port: KUBERNETES_SERVICE_PORT,
    method,
    path: `/${GROUPS[kind] ?? 'api/v1'}/namespaces/${POD_NAMESPACE}/${path}`,
    ca: readFileSync(`${ACCOUNT}/ca.crt`),
    signal: AbortSignal.timeout(LIMIT_MS),
  })
  const json = body === undefined ? '' : JSON.stringify(body)
  call.setHeader('Authorization', `Bearer ${readFileSync(`${ACCOUNT}/token`, 'utf8')}`)
  call.setHeader('Content-Type', 'application/json')
  call.setHeader('Content-Length', Buffer.byteLength(json))
  const [response] = await once(call.end(json), 'response')
  const [answer, status] = [await text(response), response.statusCode]
  if (status === 404) return undefined
  if (status < 300) return JSON.parse(answer)
  const Failure = status === 401 || status === 403 ? Forbidden : Error
  throw new Failure(`the API server has answered ${method} ${path} with ${status}: ${answer}`)
}
