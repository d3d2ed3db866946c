/** A service instance, and its JSON in Curator's format. */
import { optionsProblem } from '@baton/client'
import type { Data } from '@baton/client'

export interface UriSpec {
  readonly parts: readonly { readonly value: string; readonly variable: boolean }[]
}

export interface ServiceInstance<T = unknown> {
  /** The name of the service, which all of its instances share. */
  readonly name: string
  /** The unique ID of this instance. Default: a random UUID. */
  readonly id?: string
  readonly address?: string | null
  readonly port?: number | null
  readonly sslPort?: number | null
  /**
   * Application data for the instance, which can be any JSON value. A Java program reads a JSON
   * object as a Map, or as the class that the object's `'@class'` property names.
   */
  readonly payload?: T | null
  /** Default: `DYNAMIC`. A `STATIC` or `PERMANENT` instance stays listed if its program dies. */
  readonly serviceType?: string
  /** The template of the instance's URI for Java programs, such as `{scheme}://{address}:{port}`. */
  readonly uriSpec?: UriSpec | string | null
  /** If false, the instance is listed, but `next` does not pick it. */
  readonly enabled?: boolean
}

export interface FoundInstance<T = unknown> extends ServiceInstance<T> {
  readonly id: string
  /** The time at which the instance was registered, in milliseconds since 1970. */
  readonly registrationTimeUTC?: number
  readonly uriSpec?: UriSpec | null
}

/**
 * The fields that `register` accepts. They include the fields that only Curator sets, so that an
 * instance that was found by a lookup can be passed to `register` unchanged.
 */
const INSTANCE = {
  name: true,
  id: true,
  address: true,
  port: true,
  sslPort: true,
  payload: true,
  registrationTimeUTC: true,
  enabled: true,
  serviceType: true,
  uriSpec: true,
}

/** The kind of znode for each `serviceType`. */
const MODES = new Map<string, 'ephemeral' | 'persistent'>([
  ['DYNAMIC', 'ephemeral'],
  ['DYNAMIC_SEQUENTIAL', 'ephemeral'],
  ['STATIC', 'persistent'],
  ['PERMANENT', 'persistent'],
])

/** Returns the znode of an instance. Throws a `RangeError` if Curator could not read it. */
export function encodeInstance(
  instance: ServiceInstance,
  registrationTimeUTC: number,
): { readonly data: Data; readonly mode: 'ephemeral' | 'persistent' } {
  const { name, id, address = null, port = null, sslPort = null, enabled } = instance
  const invalid = (problem: string): Error => new RangeError(`the instance of ${name}: ${problem}`)
  const problem = optionsProblem(instance, INSTANCE)
  if (problem !== undefined) throw invalid(problem)
  const serviceType = instance.serviceType ?? 'DYNAMIC'
  const mode = MODES.get(serviceType)
  if (mode === undefined) {
    throw invalid(
      `serviceType is "${serviceType}"; expected one of: ${[...MODES.keys()].join(', ')}`,
    )
  }
  const uriSpec = toUriSpec(instance.uriSpec ?? null)
  if (uriSpec !== null && !Array.isArray(uriSpec.parts)) {
    throw invalid('uriSpec is not valid; expected a text such as "{scheme}://{address}:{port}"')
  }
  const payload = typed(instance.payload ?? null)
  const basics = { name, id, address, port, sslPort, payload }
  const json = JSON.stringify({ ...basics, registrationTimeUTC, serviceType, uriSpec, enabled })
  return { data: Buffer.from(json), mode }
}

export function decodeInstance<T>(data: Data): FoundInstance<T> {
  const found = JSON.parse(String(data ?? '')) as FoundInstance<T>
  return { ...found, payload: untyped(found.payload) as T }
}

function toUriSpec(given: UriSpec | string | null): UriSpec | null {
  if (typeof given !== 'string') return given
  const parts = given.split(/\{(.*?)\}/).map((value, at) => ({ value, variable: at % 2 === 1 }))
  return { parts: parts.filter(({ value }) => value !== '') }
}

/**
 * If the payload of a service instance is an array, wraps it together with a Java class name, as
 * Curator's JSON format requires. Without the class name, a Java program fails to parse this
 * instance, and its whole lookup of the service fails.
 */
function typed(payload: unknown): unknown {
  return Array.isArray(payload) ? ['java.util.ArrayList', payload] : payload
}

function untyped(payload: unknown): unknown {
  const isTyped = Array.isArray(payload) && payload.length === 2 && isJavaClass(payload[0])
  return isTyped ? (payload[1] as unknown) : payload
}

/** True for a Java class name such as `java.lang.Long`, `[I` or `[Ljava.lang.String;`. */
function isJavaClass(name: unknown): boolean {
  return typeof name === 'string' && /^(\[+([A-Z]|L.+;)|[\w$]+(\.[\w$]+)+)$/.test(name)
}
