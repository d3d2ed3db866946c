import { cpSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs'
import { renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { JournalNode, QuorumJournal } from '@baton/journal'
import { formatAddress } from '@baton/runtime'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { run } from '../../test/test-io.ts'
import type { Ran, RunOptions } from '../../test/test-io.ts'
import { op, startOp } from '../../test/journal/edit-op.ts'
import { startNodes, writerTo } from '../../test/journal/journal-nodes.ts'

let directory: string
let nodes: JournalNode[] = []
let shared: string

/** Three JournalNodes with two finalized segments (1-4, 5-7) and one in progress (8-9). */
beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'baton-journal-'))
  nodes = await startNodes(directory)
  const journalNodes = nodes.map(({ rpcAddress }) => rpcAddress)
  shared = `qjournal://${journalNodes.map(formatAddress).join(';')}/ns1`
  const writer = writerTo(journalNodes, 'ns1')
  await writer.format(false)
  await writer.recoverUnfinalizedSegments()
  await write(writer, 1, 4)
  await writer.finalizeLogSegment(1, 4)
  await write(writer, 5, 7)
  await writer.finalizeLogSegment(5, 7)
  await write(writer, 8, 9)
  // The writer continues once a majority has answered, so closing it now could leave the slowest
  // JournalNode behind. When the slowest JournalNode receives the last edit, it also learns that
  // txid 9 is committed. The other JournalNodes only know that txid 8 is committed.
  const ends = (): readonly unknown[] =>
    nodes.map(({ journals }) => journals.get('ns1')?.state.highestWrittenTxid)
  await vi.waitFor(() => expect(ends()).toEqual([9, 9, 9]), { timeout: 60_000 })
  writer.close()
})

afterAll(async () => {
  await Promise.all(nodes.map(node => node.stop()))
  rmSync(directory, { recursive: true, force: true })
})

async function write(writer: QuorumJournal, firstTxid: number, lastTxid: number): Promise<void> {
  await writer.startLogSegment(firstTxid, -67)
  await writer.journal(firstTxid, 1, startOp(firstTxid))
  for (let txid = firstTxid + 1; txid <= lastTxid; txid += 1) {
    await writer.journal(txid, 1, op(txid))
  }
}

function baton(...argv: string[]): Promise<Ran> {
  return run(['-D', `dfs.namenode.shared.edits.dir=${shared}`, 'journal', ...argv])
}

describe('baton journal', () => {
  test('ls shows the epochs and segments of each JournalNode', async () => {
    const { rc, stdout } = await baton('ls', '--segments')
    expect(rc).toBe(0)
    const lines = stdout.split('\n')
    expect(lines[0]).toMatch(/^JOURNALNODE +LAST TXID +COMMITTED +PROMISED EPOCH/)
    expect(lines[1]).toMatch(/^127\.0\.0\.1:\d+ +9 +[89] +1 +1 +3 +from 8 +Baton 0\.0\.0$/)
    expect(stdout).toMatch(/\n8 +to 9, in progress +to 9, in progress +to 9, in progress\n/)
  })

  test('ls --json prints the state of each JournalNode as JSON', async () => {
    const { stdout } = await baton('ls', '--json')
    const { journal, journalNodes } = JSON.parse(stdout) as {
      journal: string
      journalNodes: { promisedEpoch: number; segments: object[] }[]
    }
    expect(journal).toBe('ns1')
    expect(journalNodes.map(({ segments }) => segments.length)).toEqual([3, 3, 3])
  })

  test('ls shows the newest in-progress segment if a JournalNode has several', async () => {
    const current = join(directory, 'jn0', 'left', 'current')
    cpSync(join(directory, 'jn0', 'ns1', 'current'), current, { recursive: true })
    const old = readdirSync(current).find(file => /^edits_0+5-/.test(file)) ?? ''
    renameSync(join(current, old), join(current, 'edits_inprogress_0000000000000000005'))
    const [{ rpcAddress } = { rpcAddress: { host: '', port: 0 } }] = nodes
    const uri = `qjournal://${formatAddress(rpcAddress)}/left`
    const { stdout } = await run(['-D', `dfs.namenode.shared.edits.dir=${uri}`, 'journal', 'ls'])
    expect(stdout).toMatch(/ 3 +from 8 /)
  })

  test('ls warns the operator not to format an empty JournalNode that is waiting to copy its edits from the others', async () => {
    const [first = '', , third = ''] = nodes.map(({ rpcAddress }) => formatAddress(rpcAddress))
    const ls = (other: string, ...argv: string[]): Promise<Ran> => {
      const uri = `qjournal://${first};${other};${third}/lost`
      return run(['-D', `dfs.namenode.shared.edits.dir=${uri}`, 'journal', 'ls', ...argv])
    }
    await ls(first)
    const waitsFor = 'it is blank and must be restored from 2 other JournalNodes: none answered'
    nodes[2]?.journals.get('lost')?.waits(waitsFor)
    const { stdout } = await ls('127.0.0.1:1')
    expect(stdout).toContain(
      `\n${third}  blank, to be restored\n${third}: do not format it: ${waitsFor}\n`,
    )
    const data = JSON.parse((await ls('127.0.0.1:1', '--json')).stdout) as {
      journalNodes: object[]
    }
    expect(data.journalNodes[2]).toMatchObject({ address: third, waitsFor })
    const ofNew = await ls(first)
    expect(ofNew.stdout).toMatch(/( is not formatted\n.*){2} is not formatted\n$/)
  })

  test('verify finds no problem in intact files', async () => {
    const { rc, stdout } = await baton('verify', '--dir', join(directory, 'jn0'))
    expect(rc).toBe(0)
    expect(stdout).toContain('cluster c1, namespace 7, layout -67')
    expect(stdout).toContain('3 segments (1 in progress), txids 1-9')
    expect(stdout).toContain('all checksums are correct')
  })

  test('verify accepts the subdirectory named current in place of the journal directory, and ignores unrelated files', async () => {
    writeFileSync(join(directory, 'jn0', 'README.txt'), 'ours')
    for (const path of ['jn0', 'jn0/ns1', 'jn0/ns1/current/']) {
      const { rc, stdout, stderr } = await baton('verify', '--dir', join(directory, path))
      expect(rc, stderr).toBe(0)
      expect(stdout).toContain(`${join(directory, 'jn0', 'ns1')}\n`)
    }
  })

  test('verify checks the directory of each nameservice if --dir is not given', async () => {
    const key = 'dfs.journalnode.edits.dir'
    const argv = ['-D', `${key}=${join(directory, 'jn0')}`]
    argv.push('-D', `${key}.ns2=${join(directory, 'jn1')}`)
    const { rc, stdout, stderr } = await run([...argv, 'journal', 'verify'])
    expect(rc, stderr).toBe(0)
    for (const name of ['jn0', 'jn1']) expect(stdout).toContain(`${join(directory, name, 'ns1')}\n`)
  })

  test('tail prints the last ops, or the ops from a given txid', async () => {
    const { stdout } = await baton('tail', '--from', '3')
    expect(stdout.split('\n').slice(0, 2)).toEqual(['3\tOP_MKDIR\t20 B', '4\tOP_MKDIR\t20 B'])
    const all = await baton('tail', '--json')
    const first = JSON.parse(all.stdout.split('\n')[0] ?? '') as object
    expect(first).toEqual({ txid: 1, op: 'OP_START_LOG_SEGMENT', bytes: 17 })
  })

  test('tail --follow prints new ops until it receives a signal', async () => {
    const journalNodes = nodes.map(({ rpcAddress }) => rpcAddress)
    const writer = writerTo(journalNodes, 'followed')
    await writer.format(false)
    await writer.recoverUnfinalizedSegments()
    await write(writer, 1, 2)
    let told = ''
    let stop = (): void => {}
    const io: RunOptions['io'] = {
      stdout: text => void (told += text),
      onSignal: (_, onSignal) => {
        stop = () => onSignal('SIGINT')
        return () => {}
      },
    }
    const uri = shared.replace(/ns1$/, 'followed')
    const argv = ['-D', `dfs.namenode.shared.edits.dir=${uri}`, 'journal', 'tail', '--follow']
    const ending = run(argv, { io })
    await expect.poll(() => told, { timeout: 60_000 }).toContain('1\tOP_START_LOG_SEGMENT\t17 B\n')
    await writer.finalizeLogSegment(1, 2)
    await write(writer, 3, 4)
    await expect.poll(() => told, { timeout: 60_000 }).toMatch(/^1\t.*\n2\t.*\n3\t.*\n4\t.*\n$/)
    stop()
    expect((await ending).rc).toBe(0)
    writer.close()
  })

  test('tail --follow waits while its output is unread, and ends when the program that reads the output exits', async () => {
    const argv = ['-D', `dfs.namenode.shared.edits.dir=${shared}`, 'journal', 'tail', '--follow']
    const { rc, stdout } = await run(argv, { io: { waitForReader: async () => false } })
    expect([rc, stdout]).toEqual([0, expect.stringMatching(/^1\t/)])
  })

  test('recover --dry-run predicts how the next writer would recover the last segment, and recover without that flag is refused', async () => {
    const { rc, stdout } = await baton('recover', '--dry-run')
    expect(rc).toBe(0)
    expect(stdout).toMatch(/epoch 2 or a later one\.\nIt would finalize segment 8-9, as 127/)
    const refused = await baton('recover')
    expect(refused.rc).toBe(1)
    expect(refused.stderr).toContain('add --dry-run')
  })

  test('compare reads every finalized segment from all JournalNodes', async () => {
    const { rc, stdout, stderr } = await baton('compare')
    expect(rc, stderr).toBe(0)
    expect(stdout).toMatch(/\n1-4 .* the same\n5-7 .* the same\n8-[89], in progress .* the same\n$/)
  })

  test('ls needs no -ns if dfs.internal.nameservices names one nameservice', async () => {
    const ls = (...more) => {
      const pairs = [
        'dfs.nameservices=remote,here',
        `dfs.namenode.shared.edits.dir.remote=${shared}-remote`,
        `dfs.namenode.shared.edits.dir.here=${shared}`,
      ]
      return run([...[...pairs, ...more].flatMap(pair => ['-D', pair]), 'journal', 'ls', '--json'])
    }
    expect((await ls()).stderr).toContain('several journals')
    expect(JSON.parse((await ls('dfs.internal.nameservices=here')).stdout).journal).toBe('ns1')
  })

  test('every subcommand shows the same help', async () => {
    const help = await baton('--help')
    expect(help.stdout).toContain('baton journal ls --segments')
    expect(await baton('ls', '--help')).toEqual(help)
  })

  test('wrong arguments, an unknown journal and a missing configuration get different errors', async () => {
    const unknown = await baton('lss')
    expect(unknown.rc).toBe(2)
    expect(unknown.stderr).toContain('unknown command "lss"; commands: ls, verify, compare')
    expect(await baton()).toEqual({ ...(await baton('--help')), rc: 2 })
    expect((await baton('nonsense', '--help')).rc).toBe(2)
    expect((await baton('ls', '--from', 'x')).rc).toBe(2)
    const other = await baton('ls', '--journal', 'ns2')
    expect(other.rc).toBe(1)
    expect(other.stderr).toContain('no journal ns2: dfs.namenode.shared.edits.dir names ns1')
  })
})

describe('damage', () => {
  function segment(index: number, name: RegExp): string {
    const current = join(directory, `jn${index}`, 'ns1', 'current')
    const found = readdirSync(current).find(file => name.test(file))
    return join(current, found ?? '')
  }

  test('verify and compare both find a flipped bit and name the txid', async () => {
    const path = segment(1, /^edits_0+5-0+7$/)
    const bytes = readFileSync(path)
    bytes[40] = (bytes[40] ?? 0) ^ 1
    writeFileSync(path, bytes)
    const verified = await baton('verify', '--dir', join(directory, 'jn1', 'ns1'))
    expect(verified.rc).toBe(1)
    expect(verified.stdout).toMatch(
      /PROBLEM: edits_0+5-0+7 is valid only up to txid 5, but its name says 7/,
    )
    const compared = await baton('compare')
    expect(compared.rc).toBe(1)
    expect(compared.stdout).toMatch(/\n5-7 .*DAMAGED on 1\n/)
    expect(compared.stdout).toContain(': segment 5-7 is intact only up to txid 5')
  })

  test('verify reports a JournalNode whose last writer epoch is higher than its promised epoch', async () => {
    const copy = join(directory, 'copy')
    cpSync(join(directory, 'jn0', 'ns1'), copy, { recursive: true })
    writeFileSync(join(copy, 'current', 'last-writer-epoch'), '9\n')
    const { rc, stdout } = await baton('verify', '--dir', copy)
    expect(rc).toBe(1)
    expect(stdout).toContain('last-promised-epoch is 1, last-writer-epoch is 9: a writer was never')
    writeFileSync(join(copy, 'current', 'last-promised-epoch'), '')
    const damaged = await baton('verify', '--dir', copy)
    expect(damaged.stdout.match(/last-promised-epoch is \w+/g)).toEqual([
      'last-promised-epoch is damaged',
    ])
  })

  test('verify reports missing edits if the edit log of a JournalNode ends before its committed txid', async () => {
    const copy = join(directory, 'shorter')
    cpSync(join(directory, 'jn0', 'ns1'), copy, { recursive: true })
    for (const name of readdirSync(join(copy, 'current'))) {
      if (/^edits_(0+5-|inprogress)/.test(name)) rmSync(join(copy, 'current', name))
    }
    const { rc, stdout } = await baton('verify', '--dir', copy)
    expect(rc).toBe(1)
    expect(stdout).toMatch(/PROBLEM: txids 5-[789] are committed but missing at the end: /)
    expect(stdout).not.toContain('nothing is missing')
  })

  test('verify reports the txids of a deleted edit log segment as missing', async () => {
    rmSync(segment(2, /^edits_0+5-0+7$/))
    const { rc, stdout } = await baton('verify', '--dir', join(directory, 'jn2'))
    expect(rc).toBe(1)
    expect(stdout).toMatch(/PROBLEM: txids 5-7 are missing between .* journal compare/)
  })

  test('ls, the web page and the metrics report a journal whose directory was deleted while its JournalNode was running', async () => {
    rmSync(join(directory, 'jn2', 'ns1'), { recursive: true })
    const argv = 'out of use: its directory is gone; restart it'
    const ls = async (): Promise<string> => (await baton('ls')).stdout
    await vi.waitFor(async () => expect(await ls()).toContain(argv), { timeout: 60_000 })
    expect((await baton('ls')).rc).toBe(1)
    const web = `http://${formatAddress(nodes[2]?.httpAddress ?? { host: '', port: 0 })}`
    expect(await (await fetch(web)).text()).toContain(`<td>${argv}</td>`)
    const prom = await (await fetch(`${web}/prom`)).text()
    expect(prom).toMatch(/\njournal_node_out_of_use\{.*\} 1\n/)
    expect(prom).not.toMatch(/current_lag_txns\{.*"ns1"/)
  })

  test('ls reports a problem if one of three JournalNodes is down, and recover --dry-run fails if two are down', async () => {
    await nodes[2]?.stop()
    const one = await baton('ls')
    expect(one.rc).toBe(1)
    expect(one.stdout).toMatch(/refused/i)
    await nodes[1]?.stop()
    const plan = await baton('recover', '--dry-run')
    expect(plan.rc).toBe(1)
    expect(plan.stderr).toContain('1 of 3 JournalNodes answered, but 2 are needed')
    nodes = nodes.slice(0, 1)
  })
})
