import { once } from 'node:events'
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  symlinkSync,
} from 'node:fs'
import { execa, execaSync } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { createDirectoryCheck, whyUnwritable } from './directory-access.ts'

const mayMount = !execaSync('unshare', ['-m', 'true'], { reject: false }).failed
const isRoot = process.getuid() === 0

/** Other users may not enter the temporary directory of the tests. */
function makeDirectory() {
  const top = mkdtempSync('/tmp/baton-access-')
  onTestFinished(() => rmSync(top, { recursive: true }))
  mkdirSync(`${top}/name`)
  symlinkSync(`${top}/name`, `${top}/link`)
  return top
}

test('a missing directory is a fault only while the process runs', async () => {
  const top = makeDirectory()
  const ended = execa('true')
  await ended
  symlinkSync(`../${top.split('/').at(-1)}/link`, `${top}/relative`)
  expect(await whyUnwritable(process.pid, `${top}/relative`)).toBeUndefined()
  expect(await whyUnwritable(process.pid, `${top}/link/missing`)).toBe('the directory is gone')
  expect(await whyUnwritable(ended.pid, `${top}/name`)).toBeUndefined()
})

test.each([
  ['java', 'the directory is gone'],
  ['haproxy', undefined],
])('if %s holds the port, the fault of a missing directory is: %s', async (name, fault) => {
  const top = makeDirectory()
  symlinkSync('/bin/sh', `${top}/${name}`)
  const child = execa(`${top}/${name}`, ['-c', 'echo; read line'], { reject: false })
  onTestFinished(() => void child.kill())
  await once(child.stdout, 'data')
  const check = createDirectoryCheck({ inThread: run => run() })
  expect(await check(child.pid, `${top}/missing`)).toBe(fault)
})

test('the checking process survives if it has too few file descriptors to start a child', async () => {
  const program = `
    const { whyUnwritable } = await import('${new URL('directory-access.ts', import.meta.url)}')
    const { openSync } = await import('node:fs')
    const { throws } = await import('node:assert')
    throws(() => { for (;;) openSync('/dev/null') }, { code: 'EMFILE' })
    console.log(String(await whyUnwritable(process.pid, '${makeDirectory()}/missing')))`
  const node = [process.execPath, '--import', 'tsx', '--input-type=module', '-e', program]
  const { stdout } = await execa('sh', ['-c', 'ulimit -n 512 && exec "$@"', 'sh', ...node])
  expect(stdout).toBe('undefined')
})

/** A FUSE file system whose server never answers blocks each access, as a lost NFS server does. */
test.runIf(mayMount && existsSync('/dev/fuse'))(
  'a hung directory does not keep the checking process from exiting',
  async () => {
    const top = makeDirectory()
    const options = 'fd=3,rootmode=40000,user_id=0,group_id=0'
    const script = `exec 3<>/dev/fuse && mount -ci -t fuse -o ${options} hung "$0" && echo && exec cat`
    const child = execa('unshare', ['-m', 'sh', '-c', script, `${top}/name`], { reject: false })
    onTestFinished(() => void child.kill())
    await once(child.stdout, 'data')
    const program = `
      const { whyUnwritable } = await import('${new URL('directory-access.ts', import.meta.url)}')
      console.log(String(await whyUnwritable(${child.pid}, '${top}/name/current')))`
    const flags = ['--import', 'tsx', '--input-type=module', '-e', program]
    expect((await execa(process.execPath, flags)).stdout).toBe('undefined')
  },
)

test.runIf(mayMount)('a directory is judged by the mounts of the other process', async () => {
  const top = makeDirectory()
  const script = 'mount --bind -o ro "$0" "$0" && echo mounted && exec cat'
  const child = execa('unshare', ['-m', 'sh', '-c', script, `${top}/name`], { reject: false })
  onTestFinished(() => void child.kill())
  await once(child.stdout, 'data')
  expect(await whyUnwritable(child.pid, `${top}/name`)).toBe('read-only file system')
  expect(await whyUnwritable(child.pid, `${top}/link`)).toBe('read-only file system')
  expect(await whyUnwritable(process.pid, `${top}/name`)).toBeUndefined()
})

/** Root may write everywhere, so the check then runs as another user. */
test.each([
  [0o555, 'permission denied'],
  [0o755, undefined],
])('for its owner, a directory with the mode %i has the fault %s', (mode, fault) => {
  const top = makeDirectory()
  chmodSync(top, 0o755)
  chmodSync(`${top}/name`, mode)
  if (isRoot) chownSync(`${top}/name`, 1234, 1234)
  const program = `
    const { whyUnwritable } = await import('${new URL('directory-access.ts', import.meta.url)}')
    if (process.getuid() === 0) (process.setgid(1234), process.setuid(1234))
    const { pid, stdin } = (await import('node:child_process')).spawn('cat')
    console.log(String(await whyUnwritable(pid, '${top}/name')))
    stdin.end()`
  const flags = ['--import', 'tsx', '--input-type=module', '-e', program]
  expect(execaSync(process.execPath, flags).stdout).toBe(String(fault))
})

/** The check can read the other process's files, as root does, but is denied the directory. */
test.runIf(isRoot)('a denial for the checking account is no fault of another account', async () => {
  const top = makeDirectory()
  chmodSync(top, 0o755)
  chownSync(`${top}/name`, 4321, 1234)
  chmodSync(`${top}/name`, 0o755)
  const asOther = ['--reuid=1234', '--regid=1234', '--clear-groups', 'sh', '-c', 'echo; read line']
  const child = execa('setpriv', asOther, { reject: false })
  onTestFinished(() => void child.kill())
  await once(child.stdout, 'data')
  const program = `
    const { whyUnwritable } = await import('${new URL('directory-access.ts', import.meta.url)}')
    console.log(String(await whyUnwritable(${child.pid}, '${top}/name')))`
  const node = [process.execPath, '--import', 'tsx', '--input-type=module', '-e', program]
  const { stdout } = await execa('setpriv', ['--bounding-set=-dac_override', ...node])
  expect(stdout).toBe('undefined')
})
