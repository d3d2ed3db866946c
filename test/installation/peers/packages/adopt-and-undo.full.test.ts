/**
 * CI runs this case, on the site of `secured-site.ts`. The weekly cases have an open site
 * (`adopt-units`), kills, reboots and Hadoop's scripts. They also limit how long a write may take,
 * which depends on the load of the machine.
 */
import { expect, onTestFinished, test } from 'vitest'
import { temporaryDirectory } from '../../../support/paths.ts'
import { canBoot } from '../../systemd/host.ts'
import { buildDeb } from '../../systemd/packages.ts'
import { eachHost, JavaPair } from './java-pair.ts'

test.runIf(canBoot)(
  'three secured hosts go to Baton and back, and a writing client loses nothing',
  async () => {
    const made = temporaryDirectory('deb')
    onTestFinished(() => made.remove())
    const pair = await JavaPair.start(await buildDeb(made.path), 'units', { isSecured: true })
    const before = await Promise.all([pair.daemons(), pair.files()])
    const thereAndBack = async () => {
      expect(await eachHost(pair, 0)).toEqual([
        'On nn3.example.com, run as root: baton adopt all',
        expect.stringMatching(/switchover"\. Then, on nn1.example.com, .* adopt all$/),
        expect.stringMatching(/^Nothing is left to adopt/),
      ])
      expect(await eachHost(pair, 1, '--undo')).toEqual([
        'On nn3.example.com, run as root: baton adopt all --undo',
        expect.stringMatching(/switchover"\. Then, on nn2.example.com, .* adopt all --undo$/),
        expect.stringMatching(/^Nothing is left to undo/),
      ])
    }
    // Each write takes processor time from the daemons that are starting.
    await pair.whileWriting('/files', thereAndBack, { pauseMs: 1000 })
    expect(await Promise.all([pair.daemons(), pair.files()])).toEqual(before)
  },
  1_200_000,
)
