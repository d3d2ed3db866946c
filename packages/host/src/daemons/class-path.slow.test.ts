import { mkdirSync, writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { temporaryDirectory } from '../../../../test/support/paths.ts'
import { MAIN_CLASSES } from '../../../setup/test/fake-host.ts'
import { createNodeHost } from '../../../setup/src/node/node-host.ts'
import { startProblems } from '../../../setup/src/operations/start-record.ts'

const CLASS_FILE = `${MAIN_CLASSES.server.replaceAll('.', '/')}.class`
const FILES = {
  'lib/zookeeper-3.9.5.jar': `PK\0${CLASS_FILE}\0`,
  'lib/jline.jar': 'PK\0',
  [`classes/${CLASS_FILE}`]: '',
}
const OLD = 'lib/zookeeper-3.9.4.jar'

test.each([
  [OLD, true],
  ['old/share/hadoop/hdfs/*', true],
  ['lib/zookeeper-3.9.5.jar', false],
  [`${OLD}:lib/zookeeper-3.9.5.jar`, false],
  [`${OLD}:lib/*`, false],
  [`${OLD}:classes`, false],
  ['unknown.jar', false],
])('a recorded command with %s in its class path is refused: %s', async (entries, isRefused) => {
  const { path: cwd, remove } = temporaryDirectory('class-path')
  onTestFinished(() => void remove())
  for (const [name, text] of Object.entries(FILES)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true })
    writeFileSync(join(cwd, name), text)
  }
  const classPath = `build/classes:zookeeper-*.jar:lib/jline.jar:${entries}:`
  const command = ['/bin/true', '-cp', classPath, MAIN_CLASSES.server]
  const record = { by: 'command', account: userInfo(), env: {}, cwd, command }
  expect(await startProblems(createNodeHost(), record)).toEqual(
    isRefused ? [expect.stringContaining(entries)] : [],
  )
})
