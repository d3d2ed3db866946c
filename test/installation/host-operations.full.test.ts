import { join } from 'node:path'
import { build } from 'esbuild'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { Teardown } from '../support/child.ts'
import { temporaryDirectory } from '../support/paths.ts'
import { canBoot, createSwitch, singleHostDebian, SystemdHost } from './systemd/host.ts'

/* Runs the operations of `setup` under the real systemd. Idle shells stand in for the daemons. */

/** Like Hadoop's, this script starts a daemon in the foreground or in the background. */
const HDFS = `#!/bin/bash
for name; do :; done
case $name in namenode) class=namenode.NameNode ;; datanode) class=datanode.DataNode ;; esac
java=(/opt/java -c 'echo "Picked up $JAVA_TOOL_OPTIONS" >&2; read -r _ <>/opt/idle' org.apache.hadoop.hdfs.server.$class)
case $2 in
  start) setsid "\${java[@]}" >>/tmp/$name.out 2>&1 </dev/null & echo $! >/tmp/$name.pid ;;
  stop) kill $(</tmp/$name.pid) ;;
  *) exec "\${java[@]}" ;;
esac`
const INIT_SCRIPT = `#!/bin/sh
### BEGIN INIT INFO
# Provides: site-namenode
# Default-Start: 2 3 4 5
### END INIT INFO
. /lib/lsb/init-functions
ROLE=namenode
case "$1" in
  start|stop) runuser -s /bin/sh nobody -c "/opt/hdfs --daemon $1 $ROLE" ;;
  *) echo "Usage: $0 {start|stop}" ;;
esac`
const [NAME_NODE, OTHER] = ['site-namenode.service', 'other.service']
const FOREGROUND = 'ExecStart=/opt/hdfs namenode'
const START = 'ExecStart=/opt/hdfs --daemon start namenode'
const STOP = 'ExecStop=/opt/hdfs --daemon stop namenode'
const ONESHOT = 'Type=oneshot\nRemainAfterExit=yes'
const IDLE = 'ExecStart=/bin/sleep infinity'

const teardown = new Teardown()
let host: SystemdHost

async function operate(name: string) {
  return JSON.parse(await host.mustRun(`/opt/node /opt/operations.mjs ${name}`))
}

/** The lines begin in the section [Service]. */
async function install(units: Record<string, string>): Promise<void> {
  for (const [name, lines] of Object.entries(units)) {
    const head = name.endsWith('.service') ? '[Service]\nUser=nobody\n' : ''
    await host.write(`/run/systemd/system/${name}`, `${head}${lines}\n`)
  }
  await host.mustRun('systemctl daemon-reload')
}

const javaPids = () => host.mustRun('pgrep -x java')

describe.runIf(canBoot)('the operations on a booted host', { timeout: 120_000 }, () => {
  beforeAll(async () => {
    const { path: folder, remove } = temporaryDirectory('operations')
    teardown.add(remove)
    const networkSwitch = await createSwitch()
    teardown.add(() => networkSwitch.close())
    host = new SystemdHost({ number: 1, networkSwitch, root: await singleHostDebian(), folder })
    teardown.add(() => host.powerOff())
    await host.powerOn()
    const outfile = join(folder, 'operations.mjs')
    await build({
      entryPoints: [new URL('systemd/operations-on-host.ts', import.meta.url).pathname],
      ...{ outfile, bundle: true, platform: 'node', format: 'esm', conditions: ['source'] },
      banner: {
        js: "const require = (await import('node:module')).createRequire(import.meta.url)",
      },
    })
    await host.copy(outfile, '/opt/operations.mjs')
    await host.copy(process.execPath, '/opt/node')
    await host.write('/opt/hdfs', HDFS, 0o755)
    await host.write('/opt/stop-dfs.sh', '#!/bin/sh\ntouch /tmp/cluster-stopped', 0o755)
    await host.write('/opt/site-control', '#!/bin/sh\n"$SBIN"/stop-dfs.sh', 0o755)
    await host.mustRun('cp /bin/bash /opt/java; mkfifo -m 666 /opt/idle')
  }, 900_000)
  afterAll(() => teardown.run())
  afterEach(async () => {
    await host.run(
      `systemctl stop ${NAME_NODE} ${OTHER} hadoop.service hadoop.target moved.service`,
    )
    await host.mustRun(`for pid in $(pgrep -x java); do kill $pid; done
      rm -rf /run/systemd/system/* /etc/init.d/site-* /tmp/*; systemctl daemon-reload; systemctl reset-failed`)
  })

  test.each([
    ['runs the daemon in the foreground', `${FOREGROUND}\nExecStop=/bin/kill $MAINPID`],
    ["is like Bigtop's", `Type=forking\nKillMode=process\n${START}\n${STOP}`],
    ['has no main process', `${ONESHOT}\n${START}\n${STOP}`],
    ['pipes the output', 'ExecStart=/bin/sh -c "/opt/hdfs namenode 2>&1 | tee /tmp/log"'],
    [
      'wants a oneshot, and reports failures',
      `${FOREGROUND}\n[Unit]\nWants=${OTHER}\nOnFailure=${OTHER}`,
    ],
    ['comes from an init script', undefined],
  ])('a unit that %s is stopped and started', async (_, lines) => {
    if (!lines) await host.write('/etc/init.d/site-namenode', INIT_SCRIPT, 0o755)
    await install({
      [OTHER]: 'Type=oneshot\nExecStart=/bin/true',
      ...(lines && { [NAME_NODE]: lines }),
    })
    await host.mustRun(`systemctl start ${NAME_NODE}`)
    expect(await operate('effects')).toEqual([])
    expect(await operate('restart')).toEqual({ problems: [], isNew: true })
  })

  const REFUSALS = [
    {
      reason: 'its ExecStop= has "stop-dfs.sh"',
      units: { [NAME_NODE]: `${ONESHOT}\n${START}\nExecStop=/opt/stop-dfs.sh` },
      repaired: { [NAME_NODE]: `${ONESHOT}\n${START}\n${STOP}` },
    },
    {
      reason: 'its ExecStopPost= has "stop-dfs.sh" (in /opt/site-control)',
      units: {
        'hadoop.service': `${FOREGROUND}\nEnvironment=SBIN=/opt "RUN=/opt/site-control now"\nExecStopPost=/bin/sh -c 'cd /;\\n$$RUN'`,
      },
      repaired: { 'hadoop.service': FOREGROUND },
    },
    {
      reason: 'runs not only the namenode, but also datanode',
      units: { [NAME_NODE]: `${ONESHOT}\n${START}\n${START.replace('namenode', 'datanode')}` },
      repaired: { [NAME_NODE]: `${ONESHOT}\n${START}`, [OTHER]: 'ExecStart=/opt/hdfs datanode' },
      remedy: `/opt/hdfs --daemon stop datanode; systemctl start ${OTHER}`,
    },
    {
      reason: `systemd would stop ${OTHER}`,
      units: {
        [NAME_NODE]: FOREGROUND,
        'hadoop.target': `[Unit]\nRequires=${NAME_NODE}`,
        [OTHER]: `${IDLE}\n[Unit]\nPartOf=hadoop.target`,
      },
      repaired: { [OTHER]: `${IDLE}\n[Unit]\nWants=hadoop.target` },
    },
    {
      reason: `has OnFailure=${OTHER}`,
      units: { [NAME_NODE]: `${FOREGROUND}\n[Unit]\nOnFailure=${OTHER}` },
      stopped: { [OTHER]: 'Type=oneshot\nExecStart=/opt/stop-dfs.sh' },
      repaired: { [NAME_NODE]: FOREGROUND },
    },
    {
      reason: `${NAME_NODE} is masked`,
      units: { [NAME_NODE]: FOREGROUND },
      first: `systemctl mask ${NAME_NODE}`,
      remedy: `systemctl unmask ${NAME_NODE}`,
    },
  ]

  test.each(REFUSALS)('a stop is refused until the remedy: $reason', async one => {
    await install({ ...one.units, ...one.stopped })
    await host.mustRun(`systemctl start ${Object.keys(one.units).join(' ')}; ${one.first ?? ''}`)
    expect((await operate('effects')).join()).toContain(one.reason)
    const pids = await javaPids()
    expect((await operate('restart')).error).toContain(one.reason)
    expect(await javaPids()).toBe(pids)

    await install(one.repaired ?? {})
    await host.mustRun(one.remedy ?? '')
    expect(await operate('restart')).toEqual({ problems: [], isNew: true })
    await host.mustRun('test ! -e /tmp/cluster-stopped')
    if (one.repaired?.[OTHER]) expect(await host.property(OTHER, 'ActiveState')).toBe('active')
  })

  test('a plan learns of the units that a start would start or stop, until the remedy', async () => {
    const unit = (lines: string) => ({ [NAME_NODE]: `${FOREGROUND}\n[Unit]\n${lines}` })
    await install({ ...unit(''), [OTHER]: IDLE, 'hadoop.service': IDLE })
    await host.mustRun(`systemctl start ${NAME_NODE} hadoop.service`)
    await install(unit(`Wants=${OTHER}\nConflicts=hadoop.service\nFailureAction=reboot`))
    expect(await operate('effects')).toEqual([
      expect.stringContaining(`systemd would start ${OTHER}`),
      expect.stringContaining('systemd would stop hadoop.service'),
      expect.stringContaining('FailureAction=reboot'),
    ])
    await install(unit(`Wants=${OTHER}`))
    await host.mustRun(`systemctl start ${OTHER}`)
    expect(await operate('effects')).toEqual([])
  })

  test('a daemon that a boot script has started among others is restarted alone', async () => {
    await install({
      'hadoop.service': `${ONESHOT}\n${START}\n${START.replace('namenode', 'datanode')}\nExecStop=/opt/stop-dfs.sh`,
    })
    await host.mustRun('systemctl start hadoop.service')
    expect(await operate('restart')).toEqual({ problems: [], isNew: true })
    await host.mustRun('test ! -e /tmp/cluster-stopped; kill -0 $(cat /tmp/datanode.pid)')
  })

  test('a unit gives a daemon its attributes, and keeps its flags out of the journal', async () => {
    await host.mustRun(`umask 027; ulimit -l 48; ulimit -Ss 4000
      export JAVA_TOOL_OPTIONS=-Dpassword=hush OWNER="$(printf '\\326\\320')"
      chrt -b 0 nice -n 3 ionice -c 2 -n 6 choom -n 1000 -- taskset -c 0 \\
        setpriv --reuid=nobody --regid=nogroup --groups=sys env -u HOME /opt/hdfs --daemon start namenode`)
    const { old, lost } = await operate('moveIntoUnit')
    expect(old).toMatchObject({ extraGroups: ['3'], scheduler: 'batch', oomScoreAdjust: 1000 })
    expect(lost).toEqual(['the variable OWNER'])
    expect(await host.mustRun('grep -c hush /tmp/namenode.out')).toBe('2')
    expect(await host.mustRun('journalctl --sync; journalctl --all')).not.toContain('hush')
  })
})
