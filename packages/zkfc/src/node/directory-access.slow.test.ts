import { once } from 'node:events'
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { execa, execaSync } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { createDirectoryCheck, examineDirectory } from './directory-access.ts'

const mayMount = !execaSync('unshare', ['-m', 'true'], { reject: false }).failed
const RUN_SOURCE = ['--conditions=source', '--import', 'tsx', '--input-type=module', '-e']
const isRoot = process.getuid() === 0
const whyUnwritable = async (pid, directory) => (await examineDirectory(pid, directory)).fault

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

test('only an in-progress segment that Hadoop would refuse counts as one without a header', async () => {
  const top = makeDirectory()
  const padding = Buffer.alloc(1024, 0xff)
  const files = {
    edits_inprogress_1: padding,
    edits_inprogress_2: Buffer.alloc(1024),
    edits_inprogress_3: Buffer.from('ffff', 'hex'),
    edits_inprogress_4: Buffer.from('ffffffbd00000000', 'hex'),
    edits_inprogress_5: '',
    'edits_inprogress_6.corrupt': padding,
    'edits_7-8': padding,
  }
  for (const [name, bytes] of Object.entries(files)) writeFileSync(`${top}/name/${name}`, bytes)
  const { headerless } = await examineDirectory(process.pid, `${top}/link`)
  expect(headerless).toEqual([1, 2, 3].map(txid => `edits_inprogress_${txid}`))
  // A file that cannot be opened, for example because it was just renamed, proves nothing.
  symlinkSync('gone', `${top}/name/edits_inprogress_9`)
  expect(await examineDirectory(process.pid, `${top}/link`)).toEqual({ isUnexamined: true })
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
  expect((await check(child.pid, `${top}/missing`)).fault).toBe(fault)
})

test('the checking process survives if it has too few file descriptors to start a child', async () => {
  const program = `
    const { examineDirectory } = await import('${new URL('directory-access.ts', import.meta.url)}')
    const { openSync } = await import('node:fs')
    const { throws } = await import('node:assert')
    throws(() => { for (;;) openSync('/dev/null') }, { code: 'EMFILE' })
    console.log(String((await examineDirectory(process.pid, '${makeDirectory()}/missing')).fault))`
  const node = [process.execPath, ...RUN_SOURCE, program]
  const { stdout } = await execa('sh', ['-c', 'ulimit -n 512 && exec "$@"', 'sh', ...node])
  expect(stdout).toBe('undefined')
})

/** A FUSE file system whose server never answers blocks each access, as a lost NFS server does. */
test.runIf(mayMount && existsSync('/dev/fuse'))(
  'a hung directory counts as unexamined, and does not keep the checking process from exiting',
  async () => {
    const top = makeDirectory()
    const options = 'fd=3,rootmode=40000,user_id=0,group_id=0'
    const script = `exec 3<>/dev/fuse && mount -ci -t fuse -o ${options} hung "$0" && echo && exec cat`
    const child = execa('unshare', ['-m', 'sh', '-c', script, `${top}/name`], { reject: false })
    onTestFinished(() => void child.kill())
    await once(child.stdout, 'data')
    const program = `
      const { examineDirectory } = await import('${new URL('directory-access.ts', import.meta.url)}')
      console.log(String((await examineDirectory(${child.pid}, '${top}/name/current')).isUnexamined))`
    const flags = [...RUN_SOURCE, program]
    expect((await execa(process.execPath, flags)).stdout).toBe('true')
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
    const { examineDirectory } = await import('${new URL('directory-access.ts', import.meta.url)}')
    if (process.getuid() === 0) (process.setgid(1234), process.setuid(1234))
    const { pid, stdin } = (await import('node:child_process')).spawn('cat')
    console.log(String((await examineDirectory(pid, '${top}/name')).fault))
    stdin.end()`
  const flags = [...RUN_SOURCE, program]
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
    const { examineDirectory } = await import('${new URL('directory-access.ts', import.meta.url)}')
    console.log(String((await examineDirectory(${child.pid}, '${top}/name')).fault))`
  const node = [process.execPath, ...RUN_SOURCE, program]
  const { stdout } = await execa('setpriv', ['--bounding-set=-dac_override', ...node])
  expect(stdout).toBe('undefined')
})
