import { chmodSync, chownSync, existsSync, lchownSync, lstatSync, mkdirSync } from 'node:fs'
import { mkdtempSync, readdirSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { describe, expect, onTestFinished, test } from 'vitest'
import { createNodeHost } from '../node/node-host.ts'
import { confProblem, createDirectoryFor, creatorOf, writeProblem } from './account-files.ts'
import { ReplacedFiles } from './replaced-files.ts'
import { withTrialDirectory } from './trial-directory.ts'

const host = createNodeHost()
const NOBODY = { uid: 65_534, gid: 65_534 }

function directory(): string {
  // Other accounts cannot enter the tests' own temporary directory.
  const path = mkdtempSync('/tmp/baton-files-')
  onTestFinished(() => rmSync(path, { recursive: true }))
  chmodSync(path, 0o755)
  return path
}

test('neither a pipe, nor a link, nor the target of a masked unit is replaced', async () => {
  const [conf, state] = [directory(), directory()]
  await host.run(['mkfifo', `${conf}/pipe`])
  symlinkSync('pipe', `${conf}/link`)
  symlinkSync('/dev/null', `${conf}/a.service`)
  for (const path of [`${conf}/pipe`, `${conf}/link`]) {
    const file = { path, text: '', mode: 0o644 }
    await expect(host.write(file)).rejects.toThrow('is not a regular file')
    await expect(new ReplacedFiles(host, state).put(file)).rejects.toThrow('is not a regular file')
  }
  expect([lstatSync(`${conf}/pipe`).isFIFO(), readdirSync(state)]).toEqual([true, []])
  expect(await host.read(`${conf}/link`)).toBeUndefined()
  // Another account's link to /dev/null is refused for a different reason.
  if (process.getuid() !== 0) return
  const { remedy } = await writeProblem(host, `${conf}/a.service`, { followsLink: true })
  expect(remedy).toContain('systemctl unmask a.service')
})

describe.runIf(process.getuid() === 0)('root lends no rights to an account', () => {
  /** Returns a directory of the account, and one of root with a private file. */
  function layOut() {
    const [own, roots] = [directory(), directory()]
    chownSync(own, NOBODY.uid, NOBODY.gid)
    mkdirSync(`${roots}/private`, { mode: 0o700 })
    writeFileSync(`${roots}/private/file`, 'secret')
    const link = (target: string, path: string) => {
      symlinkSync(target, path)
      lchownSync(path, NOBODY.uid, NOBODY.gid)
    }
    link(`${roots}/private`, `${own}/link`)
    return { own, roots, link }
  }

  test('as the account, only what the account may read is read', async () => {
    const { own } = layOut()
    const bytes = Buffer.of(0xff, 0xfe, 0, 0xd6, 0xd0, 10)
    writeFileSync(`${own}/public`, bytes)
    const seen = (as?) =>
      Promise.all([
        host.read(`${own}/link/file`, as),
        host.list(`${own}/link`, as),
        host.stat(`${own}/link/file`, as).then(Boolean),
      ])
    expect(await seen()).toEqual(['secret', ['file'], true])
    expect(await seen(NOBODY)).toEqual([undefined, [], false])
    expect(await host.readBytes(`${own}/public`, NOBODY)).toEqual(bytes)
    expect(await host.list(own, NOBODY)).toEqual(['link', 'public'])
  })

  test("nothing is written, removed or moved behind the account's link to a directory of root", async () => {
    const { own, roots } = layOut()
    symlinkSync(`${own}/link`, `${roots}/indirect`)
    for (const way of [`${own}/link`, `${roots}/indirect`]) {
      for (const change of [
        () => host.write({ path: `${way}/new/file`, text: '', mode: 0o644 }),
        () => host.remove(`${way}/file`),
        () => new ReplacedFiles(host, directory()).setAside(`${way}/file`),
      ]) {
        await expect(change()).rejects.toThrow(`chown -h root ${own}/link`)
      }
    }
    expect(readdirSync(`${roots}/private`)).toEqual(['file'])
    lchownSync(`${own}/link`, 0, 0)
    expect(await writeProblem(host, `${own}/link/file`)).toBeUndefined()
  })

  test("the account's links are followed to its own directories, and where only root can put them", async () => {
    const { own, roots, link } = layOut()
    mkdirSync(`${roots}/name`)
    chownSync(`${roots}/name`, NOBODY.uid, NOBODY.gid)
    link(roots, `${own}/disk`)
    link('private', `${roots}/current`)
    for (const path of [`${own}/disk/name/new/file`, `${roots}/current/new`]) {
      await host.write({ path, text: 'new', mode: 0o644 })
      expect(await host.read(path)).toBe('new')
    }
  })

  test('a trial directory does not show the names in a private directory', async () => {
    const { own } = layOut()
    const trial = { directory: own, files: () => new Map(), account: NOBODY }
    expect(await withTrialDirectory(host, trial, copy => host.list(`${copy}/link`))).toEqual([])
  })

  test("root creates a directory for the account only outside the system's folders", async () => {
    const { own, roots } = layOut()
    const creators = {
      [own]: 'exists',
      [`${own}/a/b`]: 'account',
      [`${roots}/disk/name`]: 'root',
      '/var/lib/hadoop-missing/name': 'root',
      [`${own}/link/new`]: 'nobody',
      [`${roots}/.ssh`]: 'nobody',
      '/etc/systemd/system/hadoop-missing.service.d': 'nobody',
      '/var/lib/hadoop-missing/../../../etc/missing.d': 'nobody',
    }
    for (const [path, creator] of Object.entries(creators))
      expect([path, await creatorOf(host, NOBODY, path)]).toEqual([path, creator])

    for (const path of [`${own}/a/b`, `${roots}/disk/name`]) {
      await createDirectoryFor(host, NOBODY, path, '700')
      expect(statSync(path)).toMatchObject({ ...NOBODY, mode: 0o40700 })
    }
    await expect(createDirectoryFor(host, NOBODY, `${own}/link/new`, '700')).rejects.toThrow(
      'install -d',
    )
    expect(existsSync(`${roots}/private/new`)).toBe(false)
  })

  test('a process must name site files that its account can read', async () => {
    const { own, roots } = layOut()
    const problemWith = (conf: string) =>
      confProblem(host, { kind: 'zkfc', conf, user: 'nobody', process: { ...NOBODY, pid: 7 } })
    for (const conf of [own, `${roots}/private`]) writeFileSync(`${conf}/hdfs-site.xml`, '')
    expect(await problemWith(own)).toBeUndefined()
    for (const conf of [roots, `${roots}/private`])
      expect((await problemWith(conf)).text).toContain(`nobody cannot read ${conf}/hdfs-site.xml`)
  })
})
