import { userInfo } from 'node:os'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, test } from 'vitest'
import { allFlags, compareFlags } from '@baton/host/daemons/flags'
import { installHadoop } from '../../../test/scripted-daemon.ts'
import { createNodeHost } from '../../node/node-host.ts'
import { createNodeMachine } from '../../node/node-machine.ts'
import { carryEnvironment, readEnvironment, trialFiles } from './environment.ts'
import { flagsVariableOf, readSite, withAttachFlag } from './site.ts'

const isHadoop2 = Boolean(process.env['BATON_TEST_HADOOP_JAVA'])
const OWN = flagsVariableOf({ installation: { isHadoop2 }, files: new Map() })
const AS_UNIT = { HADOOP_ROOT_LOGGER: 'INFO,RFA', HADOOP_SECURITY_LOGGER: 'INFO,RFAS' }

test.each([
  ['hdfs-env.sh', `${OWN}+=" -javaagent:/a.jar=7001"`, {}],
  ['hadoop-env.sh', `${OWN}=\${${OWN}:--XX:+UseParallelGC -Xmn9m}`, { [OWN]: '-XX:+UseG1GC' }],
  ['hadoop-env.sh', 'HADOOP_OPTS=${HADOOP_OPTS:--Da=1}', { HADOOP_OPTS: '-Db=2' }],
  [
    'hadoop-env.sh',
    `${OWN}="-XX:+UseParallelGC $${OWN}"`,
    { [OWN]: '-XX:-UseParallelGC -XX:+UseG1GC' },
  ],
  [
    'hadoop-env.sh',
    `${OWN}="-Xloggc:/gc-$$ -Dconf=$HADOOP_CONF_DIR/a -Dpin=$PIN"`,
    { PIN: 'hush' },
  ],
])(
  'if %s exports %s and the shell %j, the converted NameNode keeps its flags',
  async (file, line, ofShell) => {
    const hadoop = installHadoop({ [file]: `export ${line}\n` })
    const { flags, process, conf } = await hadoop.start({ ...AS_UNIT, ...ofShell })
    const installation = {
      confDirectory: conf,
      hadoopHome: hadoop.hadoopHome,
      hdfs: `${hadoop.hadoopHome}/bin/hdfs`,
      javaHome: process.env.JAVA_HOME,
      account: userInfo().username,
      running: { flags, env: process.env },
      isHadoop2,
    }
    const machine = createNodeMachine(createNodeRuntime(), createNodeHost())
    const site = await readSite({ machine, installation })
    const carried = await carryEnvironment(withAttachFlag(site), readEnvironment(site, []), false)
    for (const [name, { bytes }] of trialFiles(carried.site.files, carried.variablesFile, conf))
      hadoop.write(`conf/${name}`, bytes)
    const after = await hadoop.start(AS_UNIT)
    expect(compareFlags(allFlags({ flags, env: {} }), allFlags({ ...after, env: {} }))).toEqual([])
    expect(carried.different).toEqual([])
  },
)
