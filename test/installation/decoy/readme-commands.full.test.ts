/*
 * Runs the README's commands as a newcomer might: as an ordinary user, in a folder with an awkward
 * name, and on a host of a cluster. That cluster is the decoy of `host.sh`. Needs root.
 */
import { chmodSync, cpSync, existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { mustRun } from '../../support/child.ts'
import { ROOT, temporaryDirectory } from '../../support/paths.ts'

const CHECKOUT = 'my work/copy'
const AS_NOBODY = ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups']
const ON_DECOY = [
  'unshare',
  '-npf',
  '--mount-proc',
  '--kill-child',
  'test/installation/decoy/host.sh',
]
/** A login has none of the variables of this test run, except those that lead npm to its registry. */
const INHERITED = /^(?:PATH|NODE_EXTRA_CA_CERTS|(?:https?|no)_proxy|npm_config_registry)$/i

let folder

/** Runs a command in the checkout, with the test's folder as /tmp. */
function inCheckout(command, { prints = false } = {}) {
  const script = 'mount --bind "$0" /tmp; cd "/tmp/$1"; shift; exec "$@"'
  const env = Object.fromEntries(Object.entries(process.env).filter(([key]) => INHERITED.test(key)))
  return execa('unshare', ['-m', 'sh', '-ec', script, folder.path, CHECKOUT, ...command], {
    env: { ...env, HOME: '/tmp/my work', NO_COLOR: '1' },
    extendEnv: false,
    stdin: 'ignore',
    stdout: prints ? ['pipe', 'inherit'] : 'pipe',
    all: true,
    reject: false,
  })
}

async function besideDecoy(script, options) {
  const { exitCode, all } = await inCheckout([...ON_DECOY, 'bash', '-c', script], options)
  return { exitCode, all, contacts: readFileSync(join(folder.path, 'contacts'), 'utf8') }
}

describe.runIf(process.getuid() === 0)('an ordinary user on a host of a cluster', () => {
  beforeAll(async () => {
    folder = temporaryDirectory('newcomer')
    chmodSync(folder.path, 0o1777)
    const listed = await mustRun(['git', '-C', ROOT, 'ls-files', '-zco', '--exclude-standard'])
    for (const name of listed.split('\0').filter(one => one && existsSync(join(ROOT, one)))) {
      cpSync(join(ROOT, name), join(folder.path, CHECKOUT, name), { verbatimSymlinks: true })
    }
    await mustRun(['chown', '-hR', '65534:65534', join(folder.path, 'my work')])
    const registry = (await execa('npm', ['config', 'get', 'registry'])).stdout
    const install = ['npm', 'ci', '--no-audit', '--no-fund', `--registry=${registry}`]
    const { exitCode, all } = await inCheckout([...AS_NOBODY, ...install])
    expect(exitCode, all).toBe(0)
  })
  afterAll(() => folder?.remove())

  test('runs the demo and the tests, and neither finds the cluster', async () => {
    const { exitCode, all, contacts } = await besideDecoy('npm start && npm test', { prints: true })
    expect(contacts).toBe('')
    expect(exitCode, all).toBe(0)
  })

  test('does not find the cluster with the commands of the playground', async () => {
    const { contacts, all } = await besideDecoy(`
      exec 3< <(node packages/cli/bin.mjs demo --playground)
      eval "$(grep -m1 'env[.]sh' <&3)"
      baton status; baton check; baton adopt; baton bug-report --output "$PLAYGROUND/report.tar.gz"`)
    expect(all).toContain('is active')
    expect(contacts).toBe('')
  })

  test('finds the cluster with other commands, in each of the ways that the decoy records', async () => {
    const { contacts } = await besideDecoy(`
      ask() { node packages/cli/bin.mjs haadmin -getServiceState nn1; }
      ask; unset HADOOP_CONF_DIR; ask; node packages/cli/bin.mjs check --offline`)
    expect(contacts.split('\n')).toEqual(
      expect.arrayContaining([
        'connected to port 8020',
        'read /opt/decoy/of-variable/hdfs-site.xml',
        'read /etc/hadoop/conf/hdfs-site.xml',
        'read /etc/baton/zoo.cfg',
        'read /etc/systemd/system/hadoop-hdfs-namenode.service',
      ]),
    )
  })
})
