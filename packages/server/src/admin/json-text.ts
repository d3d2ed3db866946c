/**
 * Writes JSON in the indented format of ZooKeeper's AdminServer (Jackson). `JSON.stringify` is not
 * enough, because session ids are 64-bit numbers and long lists must be written in pieces.
 */

export type Json =
  | null
  | boolean
  | number
  | bigint
  | string
  | readonly Json[]
  | ReadonlyMap<string | number | bigint, Json>
  | { readonly [name: string]: Json }

const PIECE_CHARACTERS = 64 * 1024

/** Yields the JSON text of a value in pieces of about 65,536 characters. */
export function* jsonPieces(value: Json): Generator<string> {
  let piece = ''
  for (const text of formatValue(value, '')) {
    piece += text
    if (piece.length < PIECE_CHARACTERS) continue
    yield piece
    piece = ''
  }
  yield piece
}

function* formatValue(value: Json, indent: string): Generator<string> {
  if (typeof value === 'bigint') yield String(value)
  else if (value === null || typeof value !== 'object') yield JSON.stringify(value)
  else if (isList(value)) yield* formatList(value, indent)
  else yield* formatMembers(value instanceof Map ? value : Object.entries(value), indent)
}

function isList(value: object): value is readonly Json[] {
  return Array.isArray(value)
}

function* formatList(values: readonly Json[], indent: string): Generator<string> {
  yield '['
  for (const [at, value] of values.entries()) {
    yield at === 0 ? ' ' : ', '
    yield* formatValue(value, indent)
  }
  yield ' ]'
}

function* formatMembers(
  members: Iterable<readonly [string | number | bigint, Json]>,
  indent: string,
): Generator<string> {
  const inner = `${indent}  `
  let before = '{\n'
  for (const [name, value] of members) {
    yield `${before}${inner}${JSON.stringify(String(name))} : `
    yield* formatValue(value, inner)
    before = ',\n'
  }
  yield before === ',\n' ? `\n${indent}}` : '{ }'
}
