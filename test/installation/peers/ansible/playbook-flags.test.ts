/** Tests the script with which the playbooks carry a JVM's flags over without `baton adopt`. */
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir, userInfo } from 'node:os'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'

const SCRIPT = `${import.meta.dirname}/../../../../deploy/ansible/roles/baton/files/jvm-settings.sh`

test("the playbooks refuse a JournalNode whose directory depends on a JVM's flag", async () => {
  const folder = mkdtempSync(`${tmpdir()}/flags-`)
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const mainClass = `Fake${process.pid}JournalNode`
  const jvm = execa('bash', ['-c', 'echo; read -r _', '-Dsite=a', `org.apache.${mainClass}`], {
    argv0: 'java',
    env: { HADOOP_CONF_DIR: folder },
    reject: false,
  })
  onTestFinished(() => void jvm.stdin.end())
  await once(jvm.stdout, 'data')
  const carryOver = (key: string) => {
    writeFileSync(`${folder}/hdfs-site.xml`, `<name>${key}</name>\n<value>/data/\${site}</value>`)
    return execa('bash', [SCRIPT, mainClass, userInfo().username, '', 'write', `${folder}/env`])
  }
  await carryOver('dfs.namenode.name.dir')
  await expect(carryOver('dfs.journalnode.edits.dir')).rejects.toThrow("the JVM's flag site")
})
