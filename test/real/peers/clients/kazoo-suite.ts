/**
 * Runs the test suite of kazoo, the Python client for ZooKeeper, against three Baton servers. The
 * suite starts `java … QuorumPeerMain zoo.cfg`, so a script named `java` starts Baton instead.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '../../../support/child.ts'
import { BATON } from '../../../support/paths.ts'

/**
 * The Python packages to install. pyOpenSSL is pinned, because newer releases lack the functions
 * with which kazoo's tests create their certificates.
 */
const PACKAGES = ['kazoo[test,sasl,eventlet,gevent]==2.11.0', 'pyopenssl==24.3.0']

export interface KazooResult {
  readonly passedCount: number
  /** The sorted names of the failed tests, such as `TestClient::test_create`. */
  readonly failed: readonly string[]
  readonly text: string
}

/**
 * Installs kazoo. Returns undefined on success, and otherwise the output of the step that failed.
 * Rejects if Python is missing.
 */
export async function installKazoo(directory: string): Promise<string | undefined> {
  const python = pythonOf(directory)
  // Uses the system's pip, because installing pip into the venv would take longer than installing
  // kazoo.
  for (const command of [
    ['python3', '-m', 'venv', '--without-pip', join(directory, 'python')],
    ['python3', '-m', 'pip', '--python', python, 'install', '--no-compile', ...PACKAGES],
  ]) {
    const { exitCode, text } = await run(command, { limitMs: 600_000 })
    if (exitCode !== 0) return text
  }
  return undefined
}

/** Runs pytest with the arguments in `selection`. The servers' logs stay in `directory`. */
export async function runKazoo(
  directory: string,
  selection: readonly string[],
): Promise<KazooResult> {
  writeFileSync(join(directory, 'java'), javaScript(directory), { mode: 0o755 })
  const quiet = ['-q', '-rfE', '-W', 'ignore', '-p', 'no:cacheprovider', '--timeout', '120']
  const { text } = await run([pythonOf(directory), '-m', 'pytest', ...quiet, ...selection], {
    cwd: directory,
    limitMs: 1_800_000,
    env: {
      PATH: `${directory}:${process.env['PATH']}`,
      TMPDIR: directory,
      ZOOKEEPER_CLASSPATH: 'none',
      ZOOKEEPER_VERSION: '3.9.5',
      // Choose ports between those of `freePorts` and the kernel's ephemeral range. The offset
      // depends on the process id, so that concurrent test runs use different ports.
      ZOOKEEPER_PORT_OFFSET: String(30_000 + 40 * (process.pid % 50)),
    },
  })
  const failed = [...text.matchAll(/^(?:FAILED|ERROR) \S*?::(\S+)/gm)].map(([, name = '']) => name)
  const passedCount = Number(/(\d+) passed/.exec(text)?.[1] ?? 0)
  return { passedCount, failed: [...new Set(failed)].toSorted(), text }
}

function pythonOf(directory: string): string {
  return join(directory, 'python/bin/python')
}

function javaScript(directory: string): string {
  return `#!/bin/sh
for word; do
  case $word in -D*) flags="$flags $word" ;; esac
  file=$word
done
SERVER_JVMFLAGS=$flags exec ${BATON.join(' ')} server "$file" >> ${directory}/server-$$.log 2>&1
`
}
