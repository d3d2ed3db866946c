import { expect, test } from 'vitest'
import { isUnsupervised } from './supervision.ts'

const SESSION = '/user.slice/user-1000.slice/session-3.scope'
const UNIT = '/system.slice/nn.service'

test.each([
  ['after start-dfs.sh or hadoop-daemon.sh', true, 'systemd', SESSION, ''],
  ["below the operator's login shell", true, '-bash', SESSION, ''],
  [
    'in the unit of sshd',
    true,
    'systemd',
    '/system.slice/ssh.service',
    'MainPID=5\nRestart=on-failure',
  ],
  ['in the unit of an init script', true, 'systemd', UNIT, 'MainPID=0\nRestart=no'],
  ['in a unit without Restart=', true, 'systemd', UNIT, 'MainPID=70\nRestart=no'],
  ['in a unit with Restart=', false, 'systemd', UNIT, 'MainPID=70\nRestart=on-failure'],
  [
    'in a unit that restarts it only after a signal',
    true,
    'systemd',
    UNIT,
    'MainPID=70\nRestart=on-abnormal',
  ],
  ['if systemd does not answer', false, 'systemd', UNIT, ''],
  ['below supervisord', false, 'supervisord', SESSION, ''],
  ['below a script, which may be a loop', false, 'bash\0loop.sh', SESSION, ''],
])('a NameNode %s counts as unsupervised: %s', async (_, expected, parent, cgroup, stdout) => {
  const files = {
    '/proc/70/status': 'PPid:\t9\nNSpid:\t70\n',
    '/proc/70/cgroup': `0::${cgroup}\n`,
    '/proc/9/cmdline': `${parent}\0`,
    '/proc/9/comm': `${parent.split('\0')[0]}\n`,
  }
  const exec = { run: async () => ({ stdout }) }
  expect(await isUnsupervised(70, async path => files[path] ?? '', exec)).toBe(expected)
})
