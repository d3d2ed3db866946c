/** Types the commands that `baton init` prints on booted hosts, and looks at the result. */
import { afterAll, beforeAll, expect, onTestFinished } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { canBoot, type SystemdHost } from '../../systemd/host.ts'
import { buildDeb } from '../../systemd/packages.ts'
import { bootWithPackage, NAMES, type Hadoop } from './single-namenode.ts'

const COMMANDS_PER_HOST_MAX = 5

/** Builds the package once for a test file. The result boots hosts that have it, for one test. */
export function hostsWithPackage(): (count?: number) => Promise<SystemdHost[]> {
  const made = temporaryDirectory('deb')
  afterAll(() => made.remove())
  let deb = ''
  beforeAll(async () => {
    if (canBoot) deb = await buildDeb(made.path)
  })
  return (count = 3) => {
    const teardown = new Teardown()
    onTestFinished(() => teardown.run())
    const { path, remove } = temporaryDirectory('init')
    teardown.add(remove)
    return bootWithPackage(path, teardown, deb, count)
  }
}

export interface Step {
  readonly host: SystemdHost
  readonly command: string
}

/** Runs `baton init`, and reads the steps from its text, as the operator does. */
export async function init(hosts: readonly SystemdHost[], count = 3) {
  const printed = await hosts[0].mustRun(`cd; baton init ${NAMES.slice(0, count).join(' ')}`)
  const [steps, wayBack = []] = printed.split('The way back').map(part =>
    [...part.matchAll(/^ ?\d+\. On (\S+): .*\n +(.*)$/gm)].map(([, name, command]) => ({
      host: hosts[NAMES.indexOf(name)],
      command,
    })),
  )
  expect(1 + steps.length).toBeLessThanOrEqual(COMMANDS_PER_HOST_MAX * hosts.length)
  for (const { command } of steps) expect(command).not.toMatch(/[;&|]/)
  return { printed, steps, wayBack }
}

export async function type(...steps: readonly Step[]): Promise<void> {
  for (const { host, command } of steps) await host.mustRun(`cd; ${command}`)
}

export function withoutChecks(steps: readonly Step[]): Step[] {
  return steps.filter(({ command }) => !command.endsWith(' check'))
}

/** Uses HDFS from a host, which keeps a local copy of every file. */
export function clientOn(host: SystemdHost, { asSuperuser }: Hadoop) {
  return {
    write: (name: string) =>
      host.mustRun(`mkdir -p /tmp/written/${name}
        for n in $(seq 8); do head -c 50000 /dev/urandom >/tmp/written/${name}/$n; done
        ${asSuperuser} hdfs dfs -put /tmp/written/${name} /`),
    readAll: () =>
      host.mustRun(`rm -rf /tmp/read; mkdir -m 777 /tmp/read
        ${asSuperuser} hdfs dfs -get '/*' /tmp/read; diff -r /tmp/written /tmp/read`),
  }
}

/** Lists the files and daemons of each host that the way back must restore. */
export function describeHosts(hosts: readonly SystemdHost[], { conf }: Hadoop): Promise<string[]> {
  const script = `find ${conf} /etc/baton /etc/systemd/system /etc/tmpfiles.d ! -type d -printf '%p %m %u\\n' -type f -exec md5sum {} + | sort
    ps -eo user,args | sed -n 's/ [^ ]*java -Dproc_\\([a-z]*\\) .*/ \\1/p' | sort
    find /etc/rc?.d -name 'S*' | sort
    systemctl list-units --no-legend --state=active 'baton-*'`
  return Promise.all(hosts.map(host => host.mustRun(script)))
}
