import { cpSync, existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { canConnect, freePort, Teardown, until } from '../../../support/child.ts'
import { HadoopCluster } from '../../../support/hadoop-cluster.ts'
import { BATON, ROOT } from '../../../support/paths.ts'
import { createSshKey, sshServerCommand } from '../../../support/ssh-server.ts'
import { BMC_PASSWORD, startBmc } from './redfish-bmc.ts'

/*
 * Real NameNodes are fenced by `sshfence`, and then by Debian's `fence_redfish` (package
 * fence-agents) through simulated BMCs. Each test continues where the previous one ended.
 */
const IDS = ['nn1', 'nn2'] as const

/** Returns the path of `baton` as the packages install it, with their start script. */
function install(directory: string): string {
  mkdirSync(join(directory, 'node/bin'), { recursive: true })
  symlinkSync(BATON[0], join(directory, 'node/bin/node'))
  symlinkSync(join(ROOT, 'packages'), join(directory, 'packages'))
  cpSync(join(ROOT, 'packages/cli/package-formats/baton'), join(directory, 'bin/baton'))
  return join(directory, 'bin/baton')
}

describe.runIf(existsSync('/usr/sbin/fence_redfish')).each(['baton', 'java'])(
  'a fence agent under the %s controller',
  kind => {
    const teardown = new Teardown()
    const bmcs = {}
    let cluster, sshd, agent
    const commands = () => IDS.map(id => bmcs[id].commands)
    const killHost = id =>
      Promise.all([cluster.controllers.get(id).kill(), cluster.nameNodes.get(id).kill()])

    beforeAll(async () => {
      cluster = await HadoopCluster.start({ teardown, journalNodes: ['baton', 'baton', 'baton'] })
      const at = name => join(cluster.directory, name)
      const lines = ['agent = fence_redfish', 'ip = 127.0.0.1', 'ssl_insecure = 1']
      lines.push('username = fencer', `password = ${BMC_PASSWORD}`)
      for (const id of IDS) {
        bmcs[id] = await startBmc(teardown, () => killHost(id))
        lines.push(`[127.0.0.1:${cluster.ports[id].rpc}]`, `ipport = ${bmcs[id].port}`)
      }
      writeFileSync(at('agents.conf'), lines.join('\n'), { mode: 0o600 })
      await createSshKey(at('key'))
      const port = await freePort()
      // The login is slow, as on a busy host, so that the lease runs out before `sshfence` ends.
      const slowly = ['-o', 'ForceCommand sleep 6; eval "$SSH_ORIGINAL_COMMAND"']
      const command = [...sshServerCommand(`127.0.0.1:${port}`, at('key')), ...slowly]
      sshd = teardown.start({ name: 'sshd', command, logFile: at('sshd.log') })
      await until('sshd listens', () => canConnect('127.0.0.1', port), { watch: [sshd] })
      agent = `${install(at('installed'))} fence agent --file ${at('agents.conf')} --timeout 50`
      cluster.configure({
        hdfs: {
          'dfs.ha.fencing.methods': `sshfence(:${port})\nshell(${agent})`,
          'dfs.ha.fencing.ssh.private-key-files': at('key'),
          'baton.fencing.shell.checks': `shell(${agent}) => ${agent.replace(' agent ', ' agent-status ')}`,
        },
      })
      await cluster.startControllers({ nn1: kind, nn2: kind })
    }, 300_000)
    afterAll(() => teardown.run())

    test('a healthy cluster, its rehearsals and a switchover cause no power command', async () => {
      await until('both BMCs were asked for the power', async () => {
        expect((await cluster.baton('status', [])).text).not.toContain(BMC_PASSWORD)
        return IDS.every(id => bmcs[id].readCount > 0)
      })
      await cluster.failOver('baton', 'nn2')
      expect(commands()).toEqual([[], []])
    })

    test('a host that ssh reaches is not switched off', async () => {
      await killHost('nn2')
      await cluster.untilActive('nn1')
      expect(commands()).toEqual([[], []])
    })

    test('a hung host that ssh does not reach is switched off once, before the other takes over', async () => {
      await cluster.startNameNode('nn2')
      cluster.startController(kind, 'nn2')
      await cluster.untilWatches('nn2')
      await sshd.stop()
      cluster.controllers.get('nn1').signal('SIGSTOP')
      cluster.nameNodes.get('nn1').signal('SIGSTOP')
      const isActive = async () => (await cluster.probe.state('nn2')) === 'active'
      await until('nn2 is active', isActive, { watch: [cluster.controllers.get('nn2')] })
      expect(commands()).toEqual([['ForceOff'], []])
      expect(cluster.controllers.get('nn2').log).toContain('confirms that the power')
      expect(cluster.controllers.get('nn2').log).not.toContain(BMC_PASSWORD)
    })

    test('haadmin -failover never switches off the NameNode that takes over', async () => {
      await cluster.controllers.get('nn2').kill()
      await cluster.nameNodes.get('nn2').kill()
      const configure = command =>
        cluster.configure({
          hdfs: {
            'dfs.ha.automatic-failover.enabled': 'false',
            'dfs.ha.fencing.methods': `shell(${command})`,
          },
        })
      const failOver = () => cluster.haadmin(kind, ['-failover', '--forcefence', 'nn2', 'nn1'])
      configure(agent)
      Object.assign(bmcs.nn1, { power: 'On', commands: [] })
      await cluster.startNameNode('nn1')
      await cluster.untilStandby('nn1')
      expect((await failOver()).text).toContain('may be the NameNode that takes over')
      expect(commands()).toEqual([[], []])
      configure(`/bin/true, ${agent}`)
      expect(await failOver()).toMatchObject({ exitCode: 0 })
      expect(commands()).toEqual([[], ['ForceOff']])
    })

    test('no agent stays behind if the method is killed while the BMC is silent', async () => {
      bmcs.nn1.isSilent = true
      const method = teardown.start({
        name: 'method',
        command: agent.split(' '),
        env: { source_host: '127.0.0.1', source_port: String(cluster.ports.nn1.rpc) },
        logFile: join(cluster.directory, 'method.log'),
      })
      await until('the agent waits', () => bmcs.nn1.waitingCount === 1, { watch: [method] })
      await method.kill()
      await until('the agent has gone', () => bmcs.nn1.waitingCount === 0)
      expect(bmcs.nn1.commands).toEqual([])
    })
  },
)
