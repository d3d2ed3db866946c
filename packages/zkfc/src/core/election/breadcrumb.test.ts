import { expect, test } from 'vitest'
import { SETTINGS, DATA } from '../../../test/support/golden.ts'
import { printEffect } from '../../../test/support/print-effect.ts'
import { StepContext } from '../step-context.ts'
import { Breadcrumb } from './breadcrumb.ts'
import { ZkSession } from '../session/zk-session.ts'

const { local, others } = SETTINGS
const ABSENT = { ok: false, error: 'noNode' }
const found = (name, zxid, version = 0) => ({ ok: true, data: DATA[name], zxid, version })

/** Returns a breadcrumb that this controller has created with the zxid 7. */
function written(names = [local]) {
  const context = new StepContext()
  const session = new ZkSession(context)
  session.setOwnData(DATA['own'])
  const leaseZnode = { writeBreadcrumb: () => {} }
  const settings = { ...SETTINGS, leaseMs: 4000 }
  const breadcrumb = new Breadcrumb(settings, { context, session, leaseZnode })
  const effects = context.begin(0, {}, Infinity)
  breadcrumb.onRead(ABSENT, false)
  breadcrumb.write(names)
  breadcrumb.onWritten({ ok: true, zxid: 7 })
  /** Answers the guard's requests with `results`, and returns its last request. */
  const guard = (...results) => {
    breadcrumb.guard(true)
    for (const result of results) {
      breadcrumb.onGuardReply(effects.findLast(({ kind }) => kind === 'zk').id, result)
      breadcrumb.guard(true)
    }
    return printEffect(effects.at(-1))
  }
  return { breadcrumb, guard }
}

test.each([
  ['its own write', found('own', 7), true],
  ['our name, written by another controller', found('own', 9), false],
  ['another name', found('nn2', 9), false],
  ['no breadcrumb', ABSENT, false],
])('a controller whose lease has run out finds %s', (_, result, mayWrite) => {
  const failure = written().breadcrumb.onRead(result, true)
  expect(failure?.text).toEqual(mayWrite ? undefined : expect.stringMatching(/may lack edits/))
})

test('a write that names another NameNode as the active one is not remembered', () => {
  expect(written([others[0], local]).breadcrumb.ownZxid).toBeUndefined()
})

test('a write whose reply was lost is remembered only if it has changed the version', () => {
  const { breadcrumb } = written()
  breadcrumb.onRead(found('own', 9, 3), false)
  breadcrumb.write([local])
  expect(breadcrumb.onReadBack(found('own', 9, 3))).toBeUndefined()
  expect([breadcrumb.isWritten, breadcrumb.ownZxid]).toEqual([false, 7])
  expect(breadcrumb.onReadBack(found('own', 11, 4))).toBeUndefined()
  expect([breadcrumb.isWritten, breadcrumb.ownZxid]).toEqual([true, 11])
})

test("the guard repeats another client's write of our name, and remembers its own", () => {
  const { breadcrumb, guard } = written()
  const touched = found('own', 9, 3)
  expect(guard(touched, touched)).toBe('zk setData crumb own version=3')
  expect(guard({ ok: true, zxid: 11 })).toBe('zk exists crumb watch')
  expect(breadcrumb.ownZxid).toBe(11)
})

test('the guard leaves a breadcrumb alone that names another NameNode', () => {
  expect(written().guard(found('nn2', 9), found('nn2', 9))).toBe('zk getData crumb')
})
