import { expect, test } from 'vitest'
import { findScriptCalls } from './script-call.ts'

test.each([
  'sudo /opt/off $target_host',
  '/usr/bin/sudo -nu root -- /opt/off /etc/other',
  'RACK="a /b" timeout -s KILL 20s sudo env -i A=1 bash -euo pipefail /opt/off>/var/log/off',
  `sudo sh -c 'exec "/opt/off" now'`,
  'python3 /opt/off',
])('the script of %s is found', command => {
  expect(findScriptCalls(command).at(-1).file).toBe('/opt/off')
})

test.each([
  'ssh $target_host sudo /opt/off',
  'sudo -R /jail /opt/off',
  'sudo /opt/off-$target_host',
  'sudo "/opt/$target_host"',
  'sudo /opt/off*',
  'sudo touch /run/fenced',
  'bash off.sh /run/fenced',
  'python3 -m off /run/fenced',
  '[ ! -e /opt/off ] || /opt/off',
])('no path of %s is taken for a script on this host', command => {
  expect(findScriptCalls(command)).toEqual([])
})
