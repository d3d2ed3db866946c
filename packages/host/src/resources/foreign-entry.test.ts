import { chmodSync, chownSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { applyRules, STORAGE_RULES } from '@baton/diagnosis/check'
import { Configuration } from '@baton/hadoop'
import { expect, onTestFinished, test } from 'vitest'
import { findForeignEntry, findUnitUserIds } from './foreign-entry.ts'

const [ROOT, HDFS, ALICE] = [0, 1001, 1002]

test.runIf(process.getuid() === ROOT).each([
  [HDFS, ROOT, 0o700, HDFS, ['directory-of-root']],
  [HDFS, ROOT, 0o755, HDFS, ['directory-of-root']],
  [HDFS, ROOT, 0o700, ROOT, ['directory-of-root']],
  [ROOT, ROOT, 0o700, HDFS, ['directory-of-root']],
  [HDFS, ROOT, 0o770, HDFS, []],
  [HDFS, HDFS, 0o700, ALICE, []],
  [ROOT, HDFS, 0o700, HDFS, []],
  [ROOT, ROOT, 0o700, ROOT, []],
  // The last column has the users of the NameNode's processes or units.
  [HDFS, ROOT, 0o700, HDFS, [], [ROOT]],
  [ALICE, HDFS, 0o700, ALICE, [], [HDFS]],
  [HDFS, ROOT, 0o750, HDFS, ['name-directory-owner'], [HDFS]],
])(
  'a name directory of user %i, whose current has the owner %i and the mode %i, gives user %i the findings %j',
  async (owner, ownerOfCurrent, mode, caller, rules, running = []) => {
    const directory = mkdtempSync(`${tmpdir()}/baton-storage-`)
    onTestFinished(() => rmSync(directory, { recursive: true }))
    mkdirSync(`${directory}/current`)
    chmodSync(`${directory}/current`, mode)
    chownSync(`${directory}/current`, ownerOfCurrent, 0)
    chownSync(directory, owner, 0)
    // A volume of Kubernetes belongs to root, and lets a group write.
    if (owner === ROOT && ownerOfCurrent === HDFS) chmodSync(directory, 0o775)
    const key = 'dfs.namenode.name.dir'
    const findings = applyRules(STORAGE_RULES, {
      conf: Configuration.fromEntries([[key, directory]]),
      storages: [{ daemon: 'NameNode', key, used: [directory], unused: [] }],
      contents: new Map(),
      foreign: new Map([[directory, await findForeignEntry(directory, caller, running)]]),
    })
    expect(findings.map(({ rule }) => rule)).toEqual(rules)
    for (const { why } of findings) expect(why).toMatch(/the owner of \S+ is root/)
  },
)

test.each([
  ['enabled', 'hdfs', [HDFS]],
  ['enabled', 'root', []],
  ['enabled', '', []],
  ['disabled', 'hdfs', []],
])(
  'a NameNode whose unit is %s and has User=%s is known to run as %j',
  async (state, user, ids) => {
    const name = 'hadoop-hdfs-namenode.service'
    const outputs = {
      systemctl: `Id=${name}\nLoadState=loaded\nUnitFileState=${state}\nUser=${user}\n`,
      getent: `${user}:x:${user === 'hdfs' ? HDFS : ROOT}:0`,
    }
    const host = {
      stat: async () => ({}),
      list: async () => [name],
      run: async ([program]) => ({ code: 0, stdout: outputs[program], stderr: '' }),
    }
    expect(await findUnitUserIds(host, 'namenode')).toEqual(ids)
  },
)
