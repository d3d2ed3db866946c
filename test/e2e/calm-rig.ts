import { afterAll, beforeAll, expect } from 'vitest'
import { Rig } from './rig.ts'

/**
 * Runs a test case, and checks that it changes neither the roles, the lock nor the breadcrumb, and
 * fences nothing.
 */
export type Undisturbed = <T>(run: (rig: Rig) => Promise<T>) => Promise<T>

/** Starts one healthy cluster for all tests of a file. */
export function calmRig(): Undisturbed {
  let rig: Rig
  beforeAll(async () => {
    rig = await Rig.start('calm')
  })
  afterAll(() => rig.stop())
  return async run => {
    const before = await rig.snapshot()
    expect(before).toMatchObject({ states: ['active', 'standby'], fenced: [] })
    const result = await run(rig)
    expect(await rig.snapshot()).toEqual(before)
    return result
  }
}
