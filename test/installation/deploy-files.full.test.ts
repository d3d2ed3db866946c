import { chmod, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { hostname, tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Configuration, promoteKeys } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { parseZooCfg, withMyId } from '@baton/server'
import { NodeFencer } from '@baton/zkfc'
import { execaSync } from 'execa'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { BATON } from '../support/paths.ts'
import { sampleProperties } from '../support/site.ts'

/** Checks the sample files in deploy/, which new users copy. */

const DEPLOY = fileURLToPath(new URL('../../deploy/', import.meta.url))
const runtime = createNodeRuntime()

test('the sample site files load without warnings, and their fencing methods are valid', async () => {
  const warnings: string[] = []
  const warn = (text: string): number => warnings.push(text)
  const conf = await Configuration.load({
    directory: join(DEPLOY, 'conf'),
    disk: runtime.disk,
    env: {},
    warn,
  })
  const promoted = promoteKeys(conf, 'mycluster', 'nn1')
  expect(promoted.getTrimmed('dfs.namenode.rpc-address')).toBe('nn1.example.com:8020')
  expect(NodeFencer.create(promoted, runtime).methodNames).toEqual(['sshfence(hdfs)'])
  expect(warnings).toEqual([])
})

test('the sample site file has the configuration that the page on fencing recommends', async () => {
  const [, xml] = /```xml\n(.*?)```/s.exec(
    await readFile(join(DEPLOY, 'manual/fencing.md'), 'utf8'),
  )
  const recommended = [...xml.matchAll(/<name>(.*)<\/name>\s*<value>(.*)<\/value>/g)]
  const sample = [...sampleProperties('hdfs-site.xml')].filter(([key]) => key.includes('.fencing.'))
  expect(sample).toEqual(recommended.map(([, key, value]) => [key, value]))
})

test('the server accepts the sample zoo.cfg', async () => {
  const text = await readFile(join(DEPLOY, 'conf/zoo.cfg'), 'utf8')
  expect(() => parseZooCfg(text, 'zoo.cfg')).not.toThrow()
})

test('the sample zoo.cfg for an ensemble is valid for each of its servers', async () => {
  const text = await readFile(join(DEPLOY, 'conf/zoo-ensemble.cfg'), 'utf8')
  const config = parseZooCfg(text, 'zoo.cfg')
  expect([...(config.quorum?.verifier.voters ?? [])]).toEqual([1, 2, 3])
  for (const id of [1, 2, 3]) expect(withMyId(config, id).warnings).toEqual([])
})

test("the controller's systemd unit uses signals that keep its NameNode active on a restart, and cause a failover on a stop", async () => {
  const unit = await readFile(join(DEPLOY, 'systemd/baton-zkfc.service'), 'utf8')
  const setting = (name: string): string | undefined =>
    new RegExp(`^${name}=(.*)$`, 'm').exec(unit)?.[1]
  expect(setting('KillSignal')).toBe('SIGUSR2')
  expect(setting('RestartKillSignal')).toBe('SIGTERM')
  expect(setting('KillMode')).toBe('mixed')
  expect(setting('Restart')).toBe('always')
  expect(setting('After')).toContain('hadoop-hdfs-namenode.service')
})

test('systemd stops restarting a controller after a permanent error, and has no limit for its other restarts', async () => {
  const unit = await readFile(join(DEPLOY, 'systemd/baton-zkfc.service'), 'utf8')
  expect(unit).toMatch(/^RestartPreventExitStatus=3 4 5$/m)
  expect(unit).toMatch(/^StartLimitIntervalSec=0$/m)
})

const UNITS = ['zkfc', 'server', 'journalnode', 'console', 'client-agent'].map(
  name => `baton-${name}.service`,
)

test('each systemd unit starts an existing baton command', async () => {
  for (const unit of UNITS) {
    const text = await readFile(join(DEPLOY, 'systemd', unit), 'utf8')
    const command = /^ExecStart=\/usr\/bin\/env baton (\S+)/m.exec(text)?.[1] ?? 'none'
    const { exitCode } = execaSync(BATON[0], [BATON[1], command, '--help'], { reject: false })
    expect(exitCode, command).toBe(0)
  }
})

describe('the fencing examples', () => {
  let directory = ''
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), 'baton-deploy-'))
  })
  afterEach(() => rm(directory, { recursive: true }))

  /** Creates a fake program that runs `body` and comes first on the PATH. */
  async function program(name: string, body: string): Promise<void> {
    await writeFile(join(directory, name), `#!/bin/bash\n${body}\n`)
    await chmod(join(directory, name), 0o755)
  }

  /** Runs a fencing script. The result's `all` has its combined output. */
  function run(script: string, variables: Record<string, string>) {
    const env = { PATH: `${directory}:${process.env['PATH']}`, ...variables }
    const options = { env, extendEnv: false, stdin: 'ignore', all: true, reject: false }
    return execaSync('bash', ['-e', '-c', resolve(DEPLOY, 'fencing', script)], options)
  }

  /** A fencing script has this variable if it is named as a check by mistake. */
  const AS_CHECK = { BATON_FENCING_REHEARSAL: 'true' }
  const target = {
    target_host: 'nn1.example.com',
    target_address: 'nn1.example.com/192.0.2.1:8020',
  }

  test('the example fencing scripts are executable', async () => {
    const directoryOfScripts = join(DEPLOY, 'fencing')
    for (const script of await readdir(directoryOfScripts)) {
      expect((await stat(join(directoryOfScripts, script))).mode & 0o111).toBe(0o111)
    }
  })

  test('the fencing script always-fail exits with an error that names the node it was asked to fence', () => {
    const { exitCode, all } = run('always-fail.sh', { ...target, target_namenodeid: 'nn1' })
    expect(exitCode).toBe(1)
    expect(all).toContain('nn1 on nn1.example.com')
  })

  test.each([
    [
      'stops',
      'case $3 in destroy) touch "$0.$4" ;; *) [ -e "$0.nn1" ] && echo shut off ;; esac',
      0,
    ],
    ['is off already', '[ $3 = domstate ] && echo shut off', 0],
    ['keeps running', 'echo running', 1],
    ['cannot be reached', 'exit 1', 1],
  ])(
    'the script in the manual tells the truth about a machine that %s',
    async (_name, virsh, exitCode) => {
      const page = await readFile(join(DEPLOY, 'manual/fencing.md'), 'utf8')
      await program('own.sh', /#!\/bin\/bash\n(.*?)```/s.exec(page)[1])
      await program('virsh', virsh)
      expect(run(join(directory, 'own.sh'), target).exitCode).toBe(exitCode)
    },
  )

  test.each([
    ['ipmi-power-off.sh', 'ipmitool', 'dfs_ha_automatic_failover_enabled'],
    ['ipmi-check.sh', 'ipmitool', 'dfs_ha_automatic-failover_enabled'],
    ['cloud-stop-instance.sh', 'aws', 'dfs_ha_automatic-failover_enabled'],
    ['cloud-check.sh', 'aws', 'dfs_ha_automatic_failover_enabled'],
  ])(
    'without automatic failover, %s leaves the NameNode alone that takes over',
    async (script, tool, automatic) => {
      await program(tool, 'touch "$0.called"; exit 1')
      const BATON_BMC_LIST = join(directory, 'bmc.conf')
      await writeFile(BATON_BMC_LIST, 'nn1.example.com bmc1.example.com admin /etc/secret\n')
      const callsTool = async (variables: Record<string, string>): Promise<boolean> => {
        await rm(join(directory, `${tool}.called`), { force: true })
        expect(run(script, { BATON_BMC_LIST, ...variables }).exitCode).toBe(1)
        return (await readdir(directory)).includes(`${tool}.called`)
      }
      const source = { source_host: target.target_host, source_address: target.target_address }
      expect(await callsTool({ ...target, [automatic]: 'false' })).toBe(false)
      expect(await callsTool({ ...source, [automatic]: 'false' })).toBe(true)
      expect(await callsTool({ ...target, [automatic]: 'true' })).toBe(true)
    },
  )

  describe('ipmi-power-off', () => {
    const SCRIPTS = ['ipmi-check.sh', 'ipmi-power-off.sh']
    const list = (): string => join(directory, 'bmc.conf')
    const variables = (): Record<string, string> => ({
      ...target,
      BATON_BMC_LIST: list(),
      BATON_POWER_POLLS: '2',
    })
    const row = (host: string): string => `${host} bmc1.example.com admin /etc/secret\n`
    /** A fake `ipmitool` that keeps the power state in a file. */
    const bmc = `
      state=${'$'}(dirname "${'$'}0")/power
      echo "${'$'}@" >> "${'$'}state.calls"
      case ${'$'}{!#} in
        status) echo "Chassis Power is ${'$'}(cat "${'$'}state")" ;;
        off) [ -e "${'$'}state.stuck" ] || echo off > "${'$'}state" ;;
      esac`

    beforeEach(async () => {
      await program('ipmitool', bmc)
      await writeFile(join(directory, 'power'), 'on')
      await writeFile(list(), row('nn1.example.com'))
    })

    test('the script powers the host off, and verifies the power state', async () => {
      expect(run('ipmi-power-off.sh', variables())).toMatchObject({
        exitCode: 0,
        all: 'nn1.example.com is off',
      })
      expect(await readFile(join(directory, 'power.calls'), 'utf8')).toMatch(
        /^-I lanplus -H bmc1\.example\.com -U admin -f \/etc\/secret chassis power status$/m,
      )
    })

    test('the script accepts a list of BMC addresses that was saved on Windows, and reports an error if the list is in UTF-16', async () => {
      const text = `\ufeff${row('x').replace('\n', '\r\n')}${row('nn1.example.com').trim()}`
      await writeFile(list(), text)
      expect(run('ipmi-power-off.sh', variables()).all).toBe('nn1.example.com is off')
      await writeFile(list(), text, 'utf16le')
      const { exitCode, all } = run('ipmi-power-off.sh', variables())
      expect([exitCode, all]).toEqual([1, `${list()} is in UTF-16: save it as UTF-8`])
    })

    test('the script warns if other users may read its password file', async () => {
      const secret = join(directory, 'secret')
      await writeFile(secret, 'x', { mode: 0o644 })
      await writeFile(list(), row('nn1.example.com').replace('/etc/secret', secret))
      const { exitCode, all } = run('ipmi-power-off.sh', variables())
      expect([exitCode, all]).toEqual([0, expect.stringContaining(`chmod 600 ${secret}`)])
    })

    test.each([
      ['ipmi-check.sh', {}],
      ['ipmi-power-off.sh', AS_CHECK],
    ])('%s with the variables %j only reads the power state', async (script, more) => {
      expect(run(script, { ...variables(), ...more })).toMatchObject({
        exitCode: 0,
        all: 'BATON_FENCING_PROOF=partly\nthe BMC bmc1.example.com answers for nn1.example.com: Chassis Power is on',
      })
      expect(await readFile(join(directory, 'power'), 'utf8')).toBe('on')
      await program('ipmitool', 'echo "Unable to establish a session" >&2; exit 1')
      expect(run(script, { ...variables(), ...more })).toMatchObject({ exitCode: 1 })
    })

    test('a script that is named as a check does no harm if it was copied without its own check', async () => {
      await program('copy.sh', await readFile(join(DEPLOY, 'fencing/ipmi-power-off.sh'), 'utf8'))
      expect(run(join(directory, 'copy.sh'), { ...variables(), ...AS_CHECK }).exitCode).toBe(127)
      expect(await readdir(directory)).not.toContain('power.calls')
    })

    test.each([
      ['-C 17 -p 6230 # rack 1', '-C 17 -p 6230 '],
      ['- rack 1', ''],
    ])(
      'the script and its check pass the same options for a line that ends with "%s"',
      async (end, options) => {
        await writeFile(list(), `\ufeff${row('nn1.example.com').trim()} ${end}\r\n`)
        for (const script of SCRIPTS) expect(run(script, variables()).exitCode).toBe(0)
        const calls = await readFile(join(directory, 'power.calls'), 'utf8')
        expect(calls.match(/(?<=secret ).*(?=chassis)/g)).toEqual(Array(4).fill(options))
      },
    )

    test('the script and its check use cipher suite 3 if a BMC times out without it', async () => {
      await program('ipmitool', `[[ $* == *'-C 3'* ]] || exit 124\n${bmc}`)
      expect(SCRIPTS.map(script => run(script, variables()).all)).toEqual([
        expect.stringContaining('Power is on. Add -C 3'),
        'nn1.example.com is off',
      ])
    })

    test('the script succeeds if the host is already off', async () => {
      await writeFile(join(directory, 'power'), 'off')
      expect(run('ipmi-power-off.sh', variables()).all).toContain('off already')
    })

    test('the script fails if the BMC does not power the host off', async () => {
      await writeFile(join(directory, 'power.stuck'), '')
      const { exitCode, all } = run('ipmi-power-off.sh', variables())
      expect(exitCode).toBe(1)
      expect(all).toContain('does not report')
    })

    test('the script gives up after two commands if the BMC does not answer', async () => {
      await program('ipmitool', 'echo "$@" >> "$0.calls"; exit 1')
      const { exitCode, all } = run('ipmi-power-off.sh', { ...variables(), BATON_POWER_POLLS: '' })
      expect([exitCode, all]).toEqual([1, expect.stringContaining('does not answer as admin')])
      const calls = await readFile(join(directory, 'ipmitool.calls'), 'utf8')
      expect(calls.match(/\w+$/gm)).toEqual(['status', 'off'])
    })

    test('the script exits at its time limit if the BMC answers at first and then hangs', async () => {
      await program('ipmitool', '[ -e "$0.off" ] && exec sleep 600; touch "$0.${!#}"; echo on')
      // Bash takes SECONDS from the environment, so the script starts 2 s before its limit.
      const late = { ...variables(), BATON_POWER_POLLS: '', SECONDS: '23' }
      const { exitCode, all, durationMs } = run('ipmi-power-off.sh', late)
      expect([exitCode, all]).toEqual([1, expect.stringContaining('does not report')])
      expect(durationMs).toBeLessThan(9000)
    })

    test('the script does not power off a host that is missing from the BMC list', async () => {
      await writeFile(list(), row('other.example.com'))
      expect(run('ipmi-power-off.sh', variables()).exitCode).toBe(1)
      expect(await readdir(directory)).not.toContain('power.calls')
    })

    test('the script never powers off the host that it runs on', async () => {
      await writeFile(list(), row(hostname()))
      const { exitCode, all } = run('ipmi-power-off.sh', {
        ...variables(),
        target_host: hostname(),
      })
      expect(exitCode).toBe(1)
      expect(all).toContain('the local host')
      expect(await readdir(directory)).not.toContain('power.calls')
    })
  })

  describe('cloud-stop-instance', () => {
    const cloud = (instances: string, state: string): string => `
      echo "${'$'}@" >> "${'$'}(dirname "${'$'}0")/aws.calls"
      case "${'$'}*" in
        *InstanceId*) printf '${instances}' ;;
        *State.Name*) echo ${state} ;;
      esac`
    const variables = { ...target, BATON_POWER_POLLS: '1' }

    test("the script stops the single cloud instance that has the target's address", async () => {
      await program('aws', cloud('i-1', 'stopped'))
      const { exitCode, all } = run('cloud-stop-instance.sh', variables)
      expect([exitCode, all]).toEqual([0, 'i-1 (192.0.2.1) is stopped'])
      const calls = await readFile(join(directory, 'aws.calls'), 'utf8')
      expect(calls.match(/stop-instances.*/g)).toEqual([
        'stop-instances --force --skip-os-shutdown --instance-ids i-1',
      ])
    })

    test.each(['running', 'shutting-down', 'terminated'])(
      'an instance that is %s at first counts as fenced once it is terminated',
      async first => {
        const filter = `[[ $* != *InstanceId* || $* == *${first}* ]] || exit 0`
        await program('aws', `${filter}\n${cloud('i-1', 'terminated')}`)
        const { exitCode, all } = run('cloud-stop-instance.sh', variables)
        expect([exitCode, all]).toEqual([0, 'i-1 (192.0.2.1) is terminated'])
      },
    )

    test('the script also stops the instance if aws does not know --skip-os-shutdown', async () => {
      await program('aws', `[[ $* != *--skip-os* ]] || exit 252\n${cloud('i-1', 'stopped')}`)
      expect(run('cloud-stop-instance.sh', variables).exitCode).toBe(0)
      const calls = await readFile(join(directory, 'aws.calls'), 'utf8')
      expect(calls).toContain('stop-instances --force --instance-ids i-1')
    })

    test('the script exits at its time limit if the cloud hangs', async () => {
      await program('aws', `[[ $* == *InstanceId* ]] || exec sleep 600\necho i-1`)
      const { exitCode, all } = run('cloud-stop-instance.sh', { ...target, SECONDS: '27' })
      expect([exitCode, all]).toEqual([1, expect.stringContaining('not stopped')])
    })

    test.each([
      ['An error occurred (DryRunOperation)', 0, 'PROOF=partly\ni-1 (192.0.2.1) may be stopped'],
      ['An error occurred (UnauthorizedOperation)', 1, 'may not be stopped'],
    ])(
      'the check, and the script if it is named as a check, only ask for the permission to stop the instance (the cloud answers "%s")',
      async (said, expected, words) => {
        await program(
          'aws',
          `${cloud('i-1', 'running')}\ncase "$*" in *stop-instances*) echo "${said}"; exit 254 ;; esac`,
        )
        const result = { exitCode: expected, all: expect.stringContaining(words) }
        expect(run('cloud-check.sh', variables)).toMatchObject(result)
        expect(run('cloud-stop-instance.sh', { ...variables, ...AS_CHECK })).toMatchObject(result)
        const calls = await readFile(join(directory, 'aws.calls'), 'utf8')
        expect(calls).not.toMatch(/stop-instances (?!--dry-run)/)
      },
    )

    test.each([
      ['', 'stopped', 'no instance'],
      ['i-1\\ti-2', 'stopped', 'more than one'],
      ['i-1', 'stopping', 'not stopped'],
      ['i-1', 'shutting-down', 'not stopped'],
    ])(
      'the cloud fencing script fails unless exactly one instance is found and stops (instances "%s", state %s)',
      async (instances, state, words) => {
        await program('aws', cloud(instances, state))
        const { exitCode, all } = run('cloud-stop-instance.sh', variables)
        expect(exitCode).toBe(1)
        expect(all).toContain(words)
      },
    )

    test("the script fails if the target's address could not be resolved", async () => {
      await program('aws', cloud('i-1', 'stopped'))
      const unresolved = { ...variables, target_address: 'nn1.example.com/<unresolved>:8020' }
      expect(run('cloud-stop-instance.sh', unresolved).exitCode).toBe(1)
      expect(await readdir(directory)).not.toContain('aws.calls')
    })
  })
})
