import { once } from 'node:events'
import { chmodSync, copyFileSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { createNodeHost } from '../../../setup/src/node/node-host.ts'

const host = createNodeHost()

test('a command gets exactly its arguments and variables, and no command line shows the variables', async () => {
  const odd = `a 'b' "c" $HOME\n\\`
  const nobody = process.getuid() === 0 ? { uid: 65_534, gid: 65_534 } : undefined
  const script =
    'printf "%s|" "$0" "$SECRET" "${HOME-unset}" "$(id -u)"; grep -c "hu[s]h" /proc/$$/cmdline'
  const { stdout } = await host.run(['sh', '-c', script, odd], {
    ...(nobody && { as: nobody }),
    env: { SECRET: `hush${odd}` },
  })
  expect(stdout).toBe(`${odd}|hush${odd}|unset|${nobody?.uid ?? process.getuid()}|0\n`)
})

test('a file is written with its mode, and a directory is removed only if it is empty', async () => {
  const folder = mkdtempSync(`${tmpdir()}/host-`)
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const path = `${folder}/new/file`
  await host.write({ path, text: 'text', mode: 0o440 })
  await host.remove(`${folder}/new`)
  expect([await host.read(path), (await host.stat(path)).mode]).toEqual(['text', 0o440])
  for (const each of [path, path, `${folder}/new`]) await host.remove(each)
  expect(readdirSync(folder)).toEqual([])
})

test('a word that is too long for a path, such as a class path, names no file', async () => {
  const word = '/opt/zookeeper/lib/netty.jar:'.repeat(200)
  expect([await host.stat(word), await host.list(word)]).toEqual([undefined, []])
})

test('the list of processes has this one', async () => {
  const own = (await host.processes()).find(({ pid }) => pid === process.pid)
  expect(own).toMatchObject({ parentPid: process.ppid, uid: process.getuid(), cwd: process.cwd() })
})

test('a setuid program is listed with its real name, whatever its caller has named it', async () => {
  const folder = mkdtempSync(`${tmpdir()}/host-`)
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const program = `${folder}/shell`
  copyFileSync('/bin/sh', program)
  chmodSync(program, 0o4700)
  const child = execa(program, ['-c', 'echo; read -r _'], { argv0: 'java', reject: false })
  onTestFinished(() => void child.stdin.end())
  await once(child.stdout, 'data')
  expect((await host.processes()).find(({ pid }) => pid === child.pid).args[0]).toBe(program)
})

test('a file that refuses a link is written into a directory, but not through a link to it', async () => {
  const folder = mkdtempSync(`${tmpdir()}/host-`)
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const write = (path: string) => host.write({ path, text: '', mode: 0o644, refusesLink: true })
  await write(`${folder}/real/first`)
  symlinkSync('real', `${folder}/link`)
  await expect(write(`${folder}/link/second`)).rejects.toThrow(/ENOTDIR|ELOOP/)
  expect(readdirSync(`${folder}/real`)).toEqual(['first'])
})
