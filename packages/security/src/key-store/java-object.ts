/**
 * Parses the subset of Java's serialization format (`ObjectOutputStream`) that the secret keys in a
 * JCEKS store use. The result is plain data: named fields, byte arrays and strings.
 */
export type JavaValue = JavaObject | Buffer | string | number | null

export interface JavaObject {
  readonly fields: Readonly<Record<string, JavaValue>>
}

interface ClassDescription {
  readonly name: string
  readonly flags: number
  readonly fields: readonly { readonly type: string; readonly name: string }[]
  readonly parent: ClassDescription | null
}

const MAGIC = 0xac_ed_00_05
const [NULL, REFERENCE, CLASS, OBJECT, STRING, ARRAY, BLOCK, END, ENUM] = [
  0x70, 0x71, 0x72, 0x73, 0x74, 0x75, 0x77, 0x78, 0x7e,
]
const FIRST_HANDLE = 0x7e_00_00
const HAS_WRITE_METHOD = 1
const PRIMITIVE_BYTES: Readonly<Record<string, number>> = {
  B: 1,
  Z: 1,
  S: 2,
  C: 2,
  I: 4,
  F: 4,
  J: 8,
  D: 8,
}

/**
 * Parses the serialized object at the start of `bytes`, and returns it with its end offset. Throws
 * `RangeError` if the data is malformed or unsupported.
 */
export function readJavaObject(bytes: Buffer): { readonly value: JavaValue; readonly end: number } {
  if (bytes.readUInt32BE(0) !== MAGIC) throw new RangeError('a serialized Java object is missing')
  const reader = new ObjectReader(bytes)
  return { value: reader.value() as JavaValue, end: reader.at }
}

class ObjectReader {
  at = 4
  readonly #bytes: Buffer
  readonly #handles: unknown[] = []

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  #number(size: number): number {
    this.at += size
    return this.#bytes.readUIntBE(this.at - size, size)
  }

  #take(length: number): Buffer {
    if (this.at + length > this.#bytes.length)
      throw new RangeError('a serialized Java object is truncated')
    this.at += length
    return this.#bytes.subarray(this.at - length, this.at)
  }

  #text(): string {
    return this.#take(this.#number(2)).toString('utf8')
  }

  value(): unknown {
    const tag = this.#number(1)
    switch (tag) {
      case NULL:
        return null
      case REFERENCE:
        return this.#handles[this.#number(4) - FIRST_HANDLE]
      case CLASS:
        return this.#class()
      case STRING: {
        const handle = this.#handles.push(undefined) - 1
        return (this.#handles[handle] = this.#text())
      }
      case ARRAY:
        return this.#array()
      case ENUM: {
        this.value()
        const handle = this.#handles.push(undefined) - 1
        return (this.#handles[handle] = this.value())
      }
      case OBJECT:
        return this.#object()
      default:
        throw new RangeError(`a serialized Java object has the unsupported type code ${tag}`)
    }
  }

  #class(): ClassDescription {
    const name = this.#text()
    this.#take(8)
    const handle = this.#handles.push(undefined) - 1
    const flags = this.#number(1)
    const fields = Array.from({ length: this.#number(2) }, () => {
      const type = String.fromCharCode(this.#number(1))
      const field = { type, name: this.#text() }
      if (type === 'L' || type === '[') this.value()
      return field
    })
    this.#skipBlocks()
    const parent = this.#description()
    return (this.#handles[handle] = { name, flags, fields, parent }) as ClassDescription
  }

  #description(): ClassDescription | null {
    const value = this.value()
    if (value === null || Object.hasOwn(Object(value), 'parent'))
      return value as ClassDescription | null
    throw new RangeError('a serialized Java object lacks its class')
  }

  #array(): Buffer {
    const name = this.#description()?.name ?? 'null'
    if (name !== '[B')
      throw new RangeError(`a serialized Java object has the unsupported array type ${name}`)
    const handle = this.#handles.push(undefined) - 1
    return (this.#handles[handle] = this.#take(this.#number(4))) as Buffer
  }

  #object(): JavaObject {
    const description = this.#description()
    const fields: Record<string, JavaValue> = {}
    this.#handles.push({ fields })
    const classes: ClassDescription[] = []
    for (let one: ClassDescription | null = description; one !== null; one = one.parent) {
      classes.unshift(one)
    }
    for (const { fields: own, flags } of classes) {
      for (const { type, name } of own) {
        const size = PRIMITIVE_BYTES[type]
        // Eight-byte fields (long and double) are skipped, because no caller needs them.
        if (size === undefined) fields[name] = this.value() as JavaValue
        else if (size === 8) this.#take(8)
        else fields[name] = this.#number(size)
      }
      if ((flags & HAS_WRITE_METHOD) !== 0) this.#skipBlocks()
    }
    return { fields }
  }

  #skipBlocks(): void {
    while (this.#bytes.readUInt8(this.at) !== END) {
      if (this.#bytes.readUInt8(this.at) !== BLOCK) this.value()
      else {
        this.at++
        this.#take(this.#number(1))
      }
    }
    this.at++
  }
}
