import { afterAll, test } from 'vitest'
import { Teardown } from '../../support/child.ts'
import { DeclaredTypes } from './declared-types.ts'
import { hdfsSurface, serverSurface } from './running-daemons.ts'
import { expectSurface } from './surface-list.ts'

const teardown = new Teardown()
afterAll(() => teardown.run())

test('every library export, JSON field and finding code in public-surface.txt is still declared', () => {
  const types = new DeclaredTypes()
  const found = [...types.libraryExports(), ...types.jsonFields(), ...types.findingCodes()]
  expectSurface(['export', 'json', 'finding'], found)
})

test('the daemons still serve every route, metric and field in public-surface.txt', async () => {
  const found = [...(await serverSurface(teardown)), ...(await hdfsSurface(teardown))]
  expectSurface(['route', 'metric', 'field'], found)
})
