import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { run } from '../support/child.ts'
import { ROOT, temporaryDirectory } from '../support/paths.ts'

/** Starts a stopped NameNode with the scripts in `new`, while its unit runs those in `$installed`. */
const START = `mkdir -p {old,new}/{bin,libexec} usr/bin; ln -s new link
  touch {old,new,usr}/bin/hdfs {old,new}/libexec/hadoop-functions.sh
  hadoop_daemon_handler() { echo outside; }; hadoop_status_daemon() { false; }; hadoop_error() { :; }
  words=($wrapper "$PWD/$installed/bin/hdfs" namenode)
  systemctl() { echo "{ path=$words ; argv[]=\${words[*]} ; }"; }
  . "$0"
  baton_unit_of() { echo unit; }; baton_systemctl() { echo inside; }
  HADOOP_HDFS_HOME=$PWD/new hadoop_daemon_handler start namenode class pid out`

test.each([
  ['new', 'inside'],
  ['link', 'inside'],
  ['usr', 'inside'],
  ['old', 'outside'],
  ['removed', 'outside'],
])(
  'if the unit runs %s/bin/hdfs, new/bin/hdfs starts the NameNode %s it',
  async (installed, where) => {
    const { path, remove } = temporaryDirectory('profile')
    onTestFinished(remove)
    const profile = join(ROOT, 'deploy/shellprofile.d/baton-units.sh')
    for (const wrapper of ['', '/usr/bin/env']) {
      const env = { installed, wrapper }
      const { text } = await run(['bash', '-c', START, profile], { cwd: path, env })
      expect(text).toBe(`${where}\n`)
    }
  },
)
