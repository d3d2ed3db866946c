import { expect, test } from 'vitest'
import { withEnsemble } from '../../../test/support/ensemble-world.ts'

/** Returns the error message of server 3 when this file is damaged. */
async function refusal(name: string, text: string): Promise<string> {
  let said = ''
  await withEnsemble(async world => {
    await world.until('all serve', 20_000, async () => {
      const modes = await Promise.all(world.sids.map(sid => world.mode(sid)))
      return modes.every(mode => mode !== '')
    })
    world.kill(3)
    world.sim.host('s3').spawn('damage', async ({ disk }) => {
      const file = await disk.open(`/data/version-2/${name}`, 'write')
      await file.truncate(0)
      await file.write(0, Buffer.from(text))
    })
    world.start(3)
    await world.until('server 3 gives up', 5_000, async () => world.errors.length > 0)
    said = world.errors.splice(0).join()
  })
  return said
}

test.each([
  ['snapshot.0', 'x'],
  ['log.100000009', 'rubbish'],
  ['rewrite.intent', 'x'],
  ['currentEpoch', 'x'],
  ['lastServers', 'x'],
  ['foundedAt', 'x'],
])(
  'if the %s of a member is damaged, the advice is to empty its directory and not to copy files',
  async (...file) => {
    const said = await refusal(...file)
    expect(said).toMatch(/If a majority .* empty \/data except for myid, and start it/)
    expect(said).not.toMatch(/copy|restore/i)
  },
)
