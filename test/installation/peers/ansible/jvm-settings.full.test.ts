/** The daemon's account controls the flags of its JVM, so root must not act on them. */
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { run } from '../../../support/child.ts'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'

const SCRIPT = join(ROOT, 'deploy/ansible/roles/baton/files/jvm-settings.sh')
/** A shell stands in for the JVM, and ends with its PID namespace. */
const BESIDE_JVM = `mkdir -p data/version-2; chown nobody data/version-2; echo "dataDir=$PWD/data" >zoo.cfg
  read -r < <(exec -a java bash -c 'echo; sleep infinity; :' -Da=b org.apache.Main zoo.cfg)
  bash -s Main "$1" '' run sh -c 'echo $(id -un) $JAVA_TOOL_OPTIONS $HADOOP_OPTS; exit 2' <"$0"`

test.runIf(process.getuid?.() === 0).each([
  ['a coordination server', (path: string) => join(path, 'zoo.cfg'), 'nobody "-Da=b"\n'],
  ['a daemon of Hadoop', () => 'nobody', 'nobody -Da=b\n'],
])("a command gets the flags of %s as that daemon's account", async (_, selectorIn, text) => {
  const { path, remove } = temporaryDirectory('ansible')
  onTestFinished(remove)
  const shell = ['unshare', '--pid', '--fork', '--mount-proc', 'bash', '-c', BESIDE_JVM]
  const ended = await run([...shell, SCRIPT, selectorIn(path)], { cwd: path })
  expect(ended).toMatchObject({ exitCode: 2, text })
})
