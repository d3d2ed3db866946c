import { afterAll, beforeAll, expect } from 'vitest'
import { Rig } from './rig.ts'

/**
 * A function that runs a test case, and checks that the case did not disturb the cluster. The HA
 * states of the NameNodes, the lock znode and the breadcrumb znode must be unchanged, and no
 * NameNode may have been fenced.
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
