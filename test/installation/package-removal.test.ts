/* Runs the function with which the .deb and the .rpm stop Baton's daemons, with a mock of systemctl. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { execaSync } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { ROOT, temporaryDirectory } from '../support/paths.ts'

const FUNCTIONS = readFileSync(join(ROOT, 'packages/cli/package-formats/maintainer.sh'), 'utf8')

test('a forced removal does not make the daemons that have replaced Java look retired', () => {
  const { path, remove } = temporaryDirectory('removal')
  onTestFinished(remove)
  const script = `${FUNCTIONS.replaceAll(/\/(?:etc|var|run)\//g, '.$&')}
    program=$0
    systemctl() { [ "$1" != disable ] || echo "$2"; }
    mkdir -p run/systemd/system var/lib/baton-adopt etc/systemd/system/baton-zkfc.service.d
    touch var/lib/baton-adopt/server.json etc/systemd/system/baton-zkfc.service.d/from-java.conf
    stop_services`
  const { stdout } = execaSync('sh', ['-ec', script, ROOT], { cwd: path, lines: true })
  expect(stdout).toContain('baton-journalnode.service')
  expect(stdout).not.toContain('baton-server.service')
  expect(stdout).not.toContain('baton-zkfc.service')
})
