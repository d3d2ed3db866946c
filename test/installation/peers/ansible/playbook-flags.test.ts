/** Tests the script with which the playbooks carry a JVM's flags over without `baton adopt`. */
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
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

test('without a JVM, the playbooks stop until the inventory or an earlier run has its flags', async () => {
  const folder = mkdtempSync(`${tmpdir()}/flags-`)
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = `${folder}/env`
  const write = (declared = '') =>
    execa('bash', ['-s', 'NoSuchMain', userInfo().username, '', 'write', file], {
      input: `carried=${file}\n${declared}\n${readFileSync(SCRIPT, 'utf8')}`,
    })
  await expect(write()).rejects.toMatchObject({
    exitCode: 3,
    stderr: expect.stringContaining('baton_jvm_flags'),
  })
  await write('declared=()')
  await write('declared=(-Dlogin=true)')
  await write()
  expect(readFileSync(file, 'utf8')).toContain('HADOOP_OPTS="-Dlogin=true"\n')
  // The flags that an earlier run has read from the JVM count more than the inventory's.
  writeFileSync(file, 'HADOOP_OPTS="-Dreal=true"\n')
  await write('declared=()')
  expect(readFileSync(file, 'utf8')).toContain('-Dreal=true')
})
