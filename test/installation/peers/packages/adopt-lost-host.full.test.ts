import { expect, onTestFinished, test, vi } from 'vitest'
import { temporaryDirectory } from '../../../support/paths.ts'
import { canBoot } from '../../systemd/host.ts'
import { buildDeb } from '../../systemd/packages.ts'
import { activeOf, eachHost, JavaPair, PATIENTLY } from './java-pair.ts'

test.runIf(canBoot)(
  'an adopted pair replaces a lost host, and a writing client loses nothing',
  async () => {
    const made = temporaryDirectory('deb')
    onTestFinished(() => made.remove())
    const pair = await JavaPair.start(await buildDeb(made.path), 'units')
    await eachHost(pair, 0)
    expect(await activeOf(pair)).toBe(1)
    const daemons = await pair.daemons()

    await pair.whileWriting('/files', async () => {
      await pair.hosts[1].powerOff()
      await pair.untilStatus(/^mycluster: nn1 is active/)
      await pair.hosts[1].powerOn()
      expect(await activeOf(pair)).toBe(0)
      await vi.waitFor(() => pair.as(pair.hosts[2], 'hdfs dfs -test -e /files/30'), PATIENTLY)
    })
    // The boot has started Baton's parts, and none of Java's.
    expect(await pair.daemons()).toEqual(daemons)
  },
  1_800_000,
)
