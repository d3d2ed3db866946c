import { mkdtempSync, readdirSync, rmSync, truncateSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { JournalNode, QuorumJournal } from '@baton/journal'
import { formatAddress } from '@baton/runtime'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { run } from '../../test/test-io.ts'
import type { Ran, RunOptions } from '../../test/test-io.ts'
import { op, startOp } from '../../test/journal/edit-op.ts'
import { startNodes, writerTo } from '../../test/journal/journal-nodes.ts'

describe.concurrent('baton journal compare', () => {
  /**
   * A segment in the notation of these tests. `1-4` is a finalized segment, and `5-` is an
   * in-progress segment that ends at txid 7. A trailing `!` gives the last edit different content.
   */
  type Segment = '1-4' | '5-7' | '5-7!' | '5-6' | '5-' | '5-!'
  const WHOLE = ['1-4', '5-7'] as const
  let directory: string
  let nodes: readonly JournalNode[] = []
  let count = 0

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'baton-compare-'))
    nodes = await startNodes(directory)
  })

  afterAll(async () => {
    await Promise.all(nodes.map(node => node.stop()))
    rmSync(directory, { recursive: true, force: true })
  })

  /** Writes to each JournalNode separately, so that their contents can differ. */
  async function journalWith(parts: readonly (readonly Segment[])[]): Promise<{
    readonly id: string
    readonly writers: readonly QuorumJournal[]
  }> {
    const id = `compared${++count}`
    const writers = nodes.map(({ rpcAddress }) => writerTo([rpcAddress], id))
    for (const [at, segments] of parts.entries()) {
      const writer = writers[at]
      await writer?.format(false)
      await writer?.recoverUnfinalizedSegments()
      for (const segment of segments) {
        const [, first = '', last = ''] = /(\d)-(\d?)/.exec(segment) ?? []
        const lastTxid = Number(last || '7')
        await writer?.startLogSegment(Number(first), -67)
        await writer?.journal(Number(first), 1, startOp(Number(first)))
        for (let txid = Number(first) + 1; txid <= lastTxid; txid += 1) {
          const isOther = segment.endsWith('!') && txid === lastTxid
          await writer?.journal(txid, 1, isOther ? startOp(txid) : op(txid))
        }
        if (last !== '') await writer?.finalizeLogSegment(Number(first), lastTxid)
      }
    }
    return { id, writers }
  }

  /** Purges old segments and waits until they are gone. The writer itself does not wait. */
  async function purge(writer: QuorumJournal | undefined, id: string, at: number): Promise<void> {
    writer?.purgeLogsOlderThan(5)
    const first = (): number | undefined =>
      nodes[at]?.journals.get(id)?.state.segments.at(0)?.firstTxid
    await vi.waitUntil(() => first() === 5, { timeout: 60_000 })
  }

  const compare = (uri: string, options: RunOptions = {}): Promise<Ran> => {
    return run(['-D', `dfs.namenode.shared.edits.dir=${uri}`, 'journal', 'compare'], options)
  }
  const uriOf = (id: string): string => `qjournal://${[0, 1, 2].map(nameOf).join(';')}/${id}`
  const nameOf = (at: number): string =>
    formatAddress(nodes[at]?.rpcAddress ?? { host: '', port: 0 })

  test('the simultaneous downloads of many segments cause no warning of Node', async () => {
    const segments = [1, 2, 3, 4, 5, 6, 7, 8].map(txid => `${txid}-${txid}` as Segment)
    const { id } = await journalWith([segments, segments, segments])
    const warnings: Error[] = []
    const onWarning = (warning: Error) => warnings.push(warning)
    process.on('warning', onWarning)
    const { rc } = await compare(uriOf(id)).finally(() => process.off('warning', onWarning))
    expect([rc, warnings]).toEqual([0, []])
  })

  test.each<readonly [what: string, third: readonly Segment[], problem: RegExp]>([
    ['a missing segment', ['1-4'], /segment 5-7 is missing\n {2}wait two minutes and compare/],
    ['a journal without any segments', [], /segment 1-4 is missing\n[^]*segment 5-7 is missing\n/],
    [
      'a copy of a segment that ends at a different txid',
      ['1-4', '5-6'],
      /segment 5-6 ends at a different txid than other copies\n {2}stop this JournalNode, move/,
    ],
    [
      'a copy of a segment with different edits',
      ['1-4', '5-7!'],
      /segment 5-7 has different edits than other copies\n {2}stop this JournalNode/,
    ],
    [
      'a copy of a segment that was never finalized',
      ['1-4', '5-'],
      /segment 5-7 is not finalized\n {2}wait two minutes/,
    ],
  ])('compare detects %s, and names the affected JournalNode', async (_, third, problem) => {
    const { id, writers } = await journalWith([WHOLE, WHOLE, third])
    writers.forEach(writer => writer.close())
    const { rc, stdout } = await compare(uriOf(id))
    expect(rc).toBe(1)
    expect(stdout).toMatch(problem)
    const named = [...stdout.matchAll(/PROBLEM: ([\d.:]+): /g)].map(([, name]) => name)
    expect(new Set(named)).toEqual(new Set([nameOf(2)]))
  })

  test.each<readonly [what: string, parts: readonly (readonly Segment[])[], silent: number]>([
    [
      'two copies end at different txids, and the third JournalNode does not answer',
      [WHOLE, ['1-4', '5-6']],
      1,
    ],
    [
      'one of three copies has different edits, and two more JournalNodes do not answer',
      [WHOLE, WHOLE, ['1-4', '5-7!']],
      2,
    ],
  ])(
    'compare advises keeping every copy of a segment if no majority of the copies is identical: %s',
    async (_, parts, silent) => {
      const { id, writers } = await journalWith(parts)
      writers.forEach(writer => writer.close())
      const all = [...parts.keys()].map(nameOf)
      for (let port = 1; port <= silent; port += 1) all.push(`127.0.0.1:${port}`)
      const { rc, stdout } = await compare(`qjournal://${all.join(';')}/${id}`)
      expect(rc).toBe(1)
      for (const at of parts.keys()) {
        const line = new RegExp(`PROBLEM: ${nameOf(at)}: segment 5-.*\\n  keep all copies`)
        expect(stdout).toMatch(line)
      }
      expect(stdout).not.toContain('stop this JournalNode')
    },
  )

  test('compare does not call a segment damaged if its download from a JournalNode failed', async () => {
    const { id, writers } = await journalWith([WHOLE, WHOLE, WHOLE])
    writers.forEach(writer => writer.close())
    const current = join(directory, 'jn2', id, 'current')
    for (const name of readdirSync(current)) {
      // The JournalNode would notice a deleted file within a second, and stop listing it.
      if (/^edits_0+5-0+7$/.test(name)) truncateSync(join(current, name))
    }
    const { rc, stdout } = await compare(uriOf(id))
    expect(rc).toBe(1)
    expect(stdout).toMatch(/\n5-7 .* NOT READ from 1\n/)
    expect(stdout).toMatch(/segment 5-7 was not read: .*\n {2}its edits may be intact/)
    expect(stdout).not.toContain('stop this JournalNode')
  })

  test('compare reports a purged segment as missing only if a majority of the JournalNodes still has it', async () => {
    const { id, writers } = await journalWith([WHOLE, WHOLE, WHOLE])
    await purge(writers[0], id, 0)
    const one = await compare(uriOf(id))
    expect(one.stdout).toContain(`PROBLEM: ${nameOf(0)}: segment 1-4 is missing\n`)
    expect(one.rc).toBe(1)
    await purge(writers[1], id, 1)
    writers.forEach(writer => writer.close())
    const two = await compare(uriOf(id))
    expect(two.rc, two.stdout).toBe(0)
    expect(two.stdout).toMatch(/\n1-4 .* only one copy\n5-7 .* the same\n$/)
  })

  test('compare checks an in-progress segment only up to the committed txid', async () => {
    const { id, writers } = await journalWith([
      ['1-4', '5-'],
      ['1-4', '5-'],
      ['1-4', '5-!'],
    ])
    const before = await compare(uriOf(id))
    expect(before.rc, before.stdout).toBe(0)
    expect(before.stdout).toMatch(/\n5-6, in progress .* the same\n$/)
    await Promise.all(writers.map(writer => writer.journal(8, 1, op(8))))
    await writers[0]?.journal(9, 1, op(9))
    writers.forEach(writer => writer.close())
    const after = await compare(uriOf(id))
    expect(after.rc).toBe(1)
    expect(after.stdout).toContain(`PROBLEM: ${nameOf(2)}: segment 5-8 has different edits`)
    expect(after.stdout).toContain('finalize this segment with hdfs dfsadmin -rollEdits')
    expect(after.stdout).not.toContain('stop this JournalNode')
  })

  test('compare reports a JournalNode whose in-progress segment lacks committed edits', async () => {
    const { id, writers } = await journalWith([['5-'], ['5-'], []])
    await writers[2]?.startLogSegment(5, -67)
    await writers[2]?.journal(5, 1, startOp(5))
    const before = await compare(uriOf(id))
    expect(before.rc, before.stdout).toBe(1)
    expect(before.stdout).toMatch(/\n5-6, in progress .* the same\n/)
    const said = `PROBLEM: ${nameOf(2)}: segment 5- ends with txid 5, but 6 is committed\n`
    expect(before.stdout).toMatch(new RegExp(`${said}.*hdfs dfsadmin -rollEdits`))
    let writing: Promise<void> | undefined
    const progress = (text: string): void => {
      if (text.includes('checking again')) writing = writers[2]?.journal(6, 1, op(6))
    }
    const after = await compare(uriOf(id), { io: { progress } })
    await writing
    writers.forEach(writer => writer.close())
    expect(writing).toBeDefined()
    expect(after.rc, after.stdout).toBe(0)
  })

  test('compare reports no problem if the JournalNodes finalize a segment during the comparison', async () => {
    const { id, writers } = await journalWith([WHOLE, WHOLE, ['1-4', '5-']])
    let ending: Promise<void> | undefined
    const progress = (text: string): void => {
      if (text.includes('checking again')) ending = writers[2]?.finalizeLogSegment(5, 7)
    }
    const { rc, stdout } = await compare(uriOf(id), { io: { progress } })
    await ending
    writers.forEach(writer => writer.close())
    expect(ending).toBeDefined()
    expect(rc, stdout).toBe(0)
  })

  test('compare reports a problem if one or all JournalNodes are down or unformatted', async () => {
    const { id, writers } = await journalWith([WHOLE, WHOLE])
    writers.forEach(writer => writer.close())
    const one = await compare(`qjournal://${nameOf(0)};${nameOf(1)};127.0.0.1:1/${id}`)
    expect(one.rc).toBe(1)
    expect(one.stdout).toMatch(
      /\n5-7 .* the same\n[^]*PROBLEM: 127\.0\.0\.1:1 .*\n {2}start this JournalNode/,
    )
    const isNew =
      / is not formatted\n {2}all are blank, as in a new journal\. If they held edits before/g
    const blank = await compare(uriOf('nobody'))
    expect(blank.rc).toBe(1)
    expect(blank.stdout.match(isNew)).toHaveLength(3)
    const lost = await compare(`qjournal://${nameOf(0)};${nameOf(1)};127.0.0.1:1/nobody`)
    expect(lost.stdout.match(/ is not formatted\n {2}first start the JournalNodes/g)).toHaveLength(
      2,
    )
  })

  test('compare explains that an unformatted JournalNode is restored from the JournalNodes that have edits', async () => {
    const { id, writers } = await journalWith([WHOLE, WHOLE])
    writers.forEach(writer => writer.close())
    const { rc, stdout } = await compare(uriOf(id))
    expect(rc).toBe(1)
    expect(stdout).toMatch(/ is not formatted\n {2}a Baton JournalNode restores itself/)
  })
})
