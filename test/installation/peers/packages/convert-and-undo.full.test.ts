/** One real conversion and its undo. `init.full.test.ts` has the other layouts and the mistakes. */
import { expect, test } from 'vitest'
import { canBoot } from '../../systemd/host.ts'
import { startFromUnits } from './single-namenode.ts'
import { clientOn, describeHosts, hostsWithPackage, init, type } from './typed-steps.ts'
import { withoutChecks } from './typed-steps.ts'

const boot = hostsWithPackage()

test.runIf(canBoot)(
  'a NameNode gets a standby, and keeps what that has written when it is single again',
  async () => {
    const hosts = await boot()
    const hadoop = await startFromUnits(hosts)
    const client = clientOn(hosts[2], hadoop)
    await client.write('single')
    const before = await describeHosts(hosts, hadoop)
    const { steps, wayBack } = await init(hosts)

    await type(...withoutChecks(steps))
    await hosts[0].mustRun(`${hadoop.asSuperuser} baton switchover nn2`)
    await client.write('on-nn2')

    await type(...wayBack)
    expect(await describeHosts(hosts, hadoop)).toEqual(before)
    await client.readAll()
  },
  900_000,
)
