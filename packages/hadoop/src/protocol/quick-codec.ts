/**
 * A fast protobuf codec that converts directly between bytes and the plain objects of
 * `java-values.ts`. It analyzes the fields of each schema only once. Speed matters because a
 * JournalNode decodes one message for each batch of edits, and the protobuf library takes several
 * times as long.
 */
import { ScalarType } from '@bufbuild/protobuf'
import type { DescField, DescMessage } from '@bufbuild/protobuf'
import { WireType } from '@bufbuild/protobuf/wire'
import { FeatureSet_FieldPresence } from '@bufbuild/protobuf/wkt'
import { assert } from '@baton/runtime'
import { WireReader, WireWriter } from './wire.ts'

export type Fields = Readonly<Record<string, unknown>>

export interface QuickCodec<Value> {
  readonly encode: (value: Value) => Uint8Array
  /**
   * Decodes a message, or returns undefined for unusual input: a malformed or incomplete message, a
   * number that is not a safe integer, or an unknown or duplicated field. The caller then falls
   * back to the protobuf library, which decodes the message or reports the error.
   */
  readonly decode: (bytes: Uint8Array) => Value | undefined
}

export function quickCodec<Value extends object>(schema: DescMessage): QuickCodec<Value> {
  let made: MessagePlan | undefined
  const plan = (): MessagePlan => (made ??= buildPlan(schema))
  return {
    encode: value => {
      const writer = new WireWriter()
      writeFields(plan(), writer, value as Fields)
      return writer.finish()
    },
    decode: bytes => readQuickly(plan(), bytes) as Value | undefined,
  }
}

/** How the value of one field is read and written. */
interface Kind {
  readonly wireType: WireType
  readonly read: (reader: WireReader) => unknown
  readonly write: (writer: WireWriter, value: never) => void
}

const { Varint, LengthDelimited } = WireType
const LONG: Kind = {
  wireType: Varint,
  read: reader => reader.long(),
  write: (writer, value: number) => writer.varint(value),
}

const SCALARS: Readonly<Partial<Record<ScalarType, Kind>>> = {
  [ScalarType.UINT64]: LONG,
  [ScalarType.INT64]: LONG,
  [ScalarType.INT32]: { ...LONG, read: reader => reader.varint() | 0 },
  [ScalarType.UINT32]: {
    wireType: Varint,
    read: reader => reader.varint() | 0,
    write: (writer, value: number) => writer.varint(value >>> 0),
  },
  /** A `sint32` uses ZigZag encoding, in which the lowest bit holds the sign. */
  [ScalarType.SINT32]: {
    wireType: Varint,
    read: reader => {
      const wire = reader.varint()
      return (wire >>> 1) ^ -(wire & 1)
    },
    write: (writer, value: number) => writer.varint(((value << 1) ^ (value >> 31)) >>> 0),
  },
  [ScalarType.BOOL]: {
    wireType: Varint,
    read: reader => reader.varint() !== 0,
    write: (writer, value: boolean) => writer.varint(value ? 1 : 0),
  },
  [ScalarType.STRING]: {
    wireType: LengthDelimited,
    read: reader => reader.text(),
    write: (writer, value: string) => writer.text(value),
  },
  [ScalarType.BYTES]: {
    wireType: LengthDelimited,
    read: reader => reader.bytes(),
    write: (writer, value: Uint8Array) => writer.bytes(value),
  },
}

interface FieldPlan extends Kind {
  readonly name: string
  /** The tag that precedes each value. It combines the field number and the wire type. */
  readonly tag: number
  readonly isList: boolean
  readonly isRequired: boolean
  /** The field's bit in a set of fields. To look its name up in a message takes much longer. */
  readonly bit: number
}

interface MessagePlan {
  /** The fields, in the order in which they are written. */
  readonly fields: readonly FieldPlan[]
  readonly byTag: readonly (FieldPlan | undefined)[]
  readonly lists: readonly FieldPlan[]
  readonly requiredBits: number
}

function buildPlan({ fields }: DescMessage): MessagePlan {
  assert(fields.length <= 32, 'a message must have a bit for each of its fields')
  const plans = fields.map((field, at) => {
    const kind = selectKind(field)
    const isList = field.fieldKind === 'list'
    const isRequired = field.presence === FeatureSet_FieldPresence.LEGACY_REQUIRED
    return {
      ...kind,
      name: field.localName,
      tag: (field.number << 3) | kind.wireType,
      isList,
      isRequired,
      bit: 1 << at,
    }
  })
  const byTag: FieldPlan[] = []
  for (const plan of plans) byTag[plan.tag] = plan
  const requiredBits = plans.reduce((bits, one) => (one.isRequired ? bits | one.bit : bits), 0)
  return { fields: plans, byTag, lists: plans.filter(({ isList }) => isList), requiredBits }
}

function selectKind(field: DescField): Kind {
  if (field.message !== undefined) return messageKind(buildPlan(field.message))
  const kind = field.scalar === undefined ? undefined : SCALARS[field.scalar]
  assert(kind !== undefined, `the field ${field.name} must have a supported type`)
  return kind
}

function messageKind(plan: MessagePlan): Kind {
  return {
    wireType: LengthDelimited,
    read: reader => {
      const bytes = reader.varint()
      return readFields(plan, reader, reader.at + bytes)
    },
    // A `Uint8Array` is a message that is encoded already.
    write: (writer, value: Fields | Uint8Array) =>
      value instanceof Uint8Array
        ? writer.bytes(value)
        : writer.nested(() => writeFields(plan, writer, value)),
  }
}

function writeFields({ fields }: MessagePlan, writer: WireWriter, values: Fields): void {
  for (const { name, tag, write, isList, isRequired } of fields) {
    const value = values[name]
    if (value === undefined) {
      assert(!isRequired, `the required field ${name} must be set`)
      continue
    }
    const count = isList ? (value as readonly unknown[]).length : 1
    for (let at = 0; at < count; at += 1) {
      writer.varint(tag)
      write(writer, (isList ? (value as readonly unknown[])[at] : value) as never)
    }
  }
}

function readQuickly(plan: MessagePlan, bytes: Uint8Array): Fields | undefined {
  try {
    return readFields(plan, new WireReader(bytes), bytes.length)
  } catch {
    return undefined // The caller falls back to the library, which reports the error.
  }
}

function readFields(plan: MessagePlan, reader: WireReader, end: number): Fields | undefined {
  const values: Record<string, unknown> = {}
  let seenBits = 0
  while (reader.at < end) {
    const field = plan.byTag[reader.varint()]
    if (field === undefined) return undefined
    const value = field.read(reader)
    if (value === undefined) return undefined
    if ((seenBits & field.bit) === 0) values[field.name] = field.isList ? [value] : value
    else if (field.isList) (values[field.name] as unknown[]).push(value)
    else return undefined
    seenBits |= field.bit
  }
  if (reader.at !== end || (plan.requiredBits & ~seenBits) !== 0) return undefined
  for (const { name } of plan.lists) values[name] ??= []
  return values
}
