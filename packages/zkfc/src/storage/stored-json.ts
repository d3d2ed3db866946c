/** The JSON that a controller keeps in files and znodes. */

/** Encodes a value as one line of JSON. */
export function encodeJson(value: object): Uint8Array {
  return new TextEncoder().encode(`${JSON.stringify(value)}\n`)
}

/**
 * Parses stored JSON. Returns undefined if the data is missing or is not a JSON object. The fields
 * are not validated, so the caller must check them.
 */
export function decodeJson<T>(stored: Uint8Array | string | undefined): Partial<T> | undefined {
  try {
    const found = JSON.parse(typeof stored === 'string' ? stored : new TextDecoder().decode(stored))
    return typeof found === 'object' && found !== null && !Array.isArray(found) ? found : undefined
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}
