import fc from 'fast-check'
import { expect, test } from 'vitest'
import { AclCache } from './acl-cache.ts'
import { baseName, parentPath } from './path.ts'
import { ZnodeTable } from './znode-table.ts'
import type { Znode } from './znode.ts'

/** A table and its reference model, a plain map from path to data. */
class World {
  readonly acls = new AclCache()
  readonly table = new ZnodeTable(this.acls, false)
  readonly twin = new Map<string, Buffer>()

  constructor() {
    this.add('', Buffer.alloc(0))
  }

  get(path: string): Znode {
    const node = this.table.get(path)
    if (node === undefined) throw new Error(`${path} is missing`)
    return node
  }

  add(path: string, data: Buffer): void {
    const parent = path === '' ? undefined : this.get(this.#above(path))
    this.table.add(path, parent, data, this.acls.open)
    this.twin.set(path, data)
  }

  /** Adds a znode or replaces its data. Without data, removes the znode. */
  put(path: string, data: Buffer | undefined): void {
    const isThere = this.twin.has(path)
    if (!this.twin.has(this.#above(path))) return
    if (data === undefined) {
      if (!isThere || this.get(path).childCount > 0) return
      this.table.remove(this.get(path))
      this.twin.delete(path)
    } else if (isThere) {
      this.get(path).setData(data, 0, { zxid: 1, time: 1 })
      this.twin.set(path, data)
    } else this.add(path, data)
    this.table.tidyUp()
  }

  #above(path: string): string {
    const above = parentPath(path)
    return above === '/' ? '' : above
  }

  check(): void {
    expect(this.table.size).toBe(this.twin.size)
    for (const [path, data] of this.twin) {
      const node = this.get(path)
      expect(node.path).toBe(path)
      expect(data.equals(node.data ?? Buffer.of()), path).toBe(true)
      const below = [...this.twin.keys()].filter(
        other => other !== '' && this.#above(other) === path,
      )
      expect([...node.childNames()].sort()).toEqual(below.map(baseName).sort())
    }
  }
}

const anyName = fc.constantFrom('a', 'b', 'ü', '中中', 'name'.repeat(100))
const anyPath = fc
  .array(anyName, { minLength: 1, maxLength: 4 })
  .map(names => `/${names.join('/')}`)
const anyData = fc
  .tuple(fc.constantFrom(0, 0, 3, 100, 257, 8_000, 70_000), fc.nat(255))
  .map(([length, byte]) => Buffer.alloc(length, byte))
const anyChange = fc.tuple(anyPath, fc.option(anyData, { nil: undefined, freq: 3 }))

test('under random changes, the znode table gives the same results as a plain Map', () => {
  fc.assert(
    fc.property(fc.array(anyChange, { minLength: 50, maxLength: 300 }), changes => {
      const world = new World()
      for (const [path, data] of changes) world.put(path, data)
      world.check()
    }),
  )
})

test('iterating over the znode table yields each znode that is not deleted exactly once and after its parent, even if the table changes meanwhile', () => {
  let early = 0
  fc.assert(
    fc.property(
      fc.array(anyChange, { minLength: 50, maxLength: 300 }),
      fc.nat(),
      (changes, seed) => {
        const world = new World()
        const half = changes.length / 2
        for (const [path, data] of changes.slice(0, half)) world.put(path, data)
        const stays = new Set(world.twin.keys())
        const later = changes.slice(half)
        const told: string[] = []
        let last = 0
        for (const { id, path } of world.table) {
          if (id < last) early++
          last = id
          told.push(path)
          for (const [changed, data] of later.splice(0, seed % 3)) {
            world.put(changed, data)
            if (data === undefined) stays.delete(changed)
          }
        }
        for (const path of stays) {
          const at = told.indexOf(path)
          expect(at, path).toBeGreaterThanOrEqual(0)
          expect(told.lastIndexOf(path), path).toBe(at)
          if (path !== '') expect(told.slice(0, at)).toContain(parentPath(path).replace(/^\/$/, ''))
        }
      },
    ),
  )
  expect(early, 'parents with a later row than a child').toBeGreaterThan(5)
})
