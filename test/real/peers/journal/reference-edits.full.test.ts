import { mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { HAServiceProtocol, IpcClient } from '@baton/hadoop'
import { NamespaceProtocol } from '@baton/reference-namenode'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterEach, expect, test } from 'vitest'
import { canConnect, freePorts, run, Teardown, until } from '../../../support/child.ts'
import { JournalNodeProcess } from '../../../support/journal-node-process.ts'
import type { JournalNodeKind } from '../../../support/journal-node-process.ts'
import { javaCommand, MAIN } from '../../../support/java.ts'
import { BATON, temporaryDirectory } from '../../../support/paths.ts'
import { NAMESERVICE, writeSite } from '../../../support/site.ts'

/*
 * The reference NameNode writes a real Hadoop edit log. Both kinds of JournalNode accept it, and
 * Hadoop's offline viewer converts it to XML and back to the same bytes.
 */
const CALL = { rpcTimeoutMs: 20_000 }

const QUORUMS: readonly (readonly JournalNodeKind[])[] = [
  ['baton', 'baton', 'baton'],
  ['java', 'baton', 'java'],
]

const teardown = new Teardown()

afterEach(() => teardown.run())

async function startJournalNodes(
  root: string,
  kinds: readonly JournalNodeKind[],
): Promise<readonly JournalNodeProcess[]> {
  return Promise.all(
    kinds.map(async (kind, index) => {
      const directory = join(root, `jn${index}`)
      mkdirSync(directory)
      const node = await JournalNodeProcess.create({ kind, directory, teardown })
      await node.start()
      return node
    }),
  )
}

async function oev(args: readonly string[]): Promise<void> {
  const { exitCode, text } = await run([...javaCommand('hadoop', MAIN.oev), ...args])
  expect(exitCode, text).toBe(0)
}

/**
 * Formats the journal, makes one NameNode active, writes some edits, and makes it standby again.
 */
async function writeSome(conf: string, rpcPort: number, logFile: string): Promise<void> {
  const args = ['reference-namenode', '--conf', conf, '--id', 'nn1']
  const format = await run([...BATON, ...args, '--format'])
  expect(format.exitCode, format.stderr).toBe(0)
  const child = teardown.start({ name: 'nn1', command: [...BATON, ...args], logFile })
  await until('the NameNode', () => canConnect('127.0.0.1', rpcPort), { watch: [child] })
  const client = new IpcClient(createNodeRuntime(), { user: 'root' })
  teardown.add(() => client.close())
  const address = { host: '127.0.0.1', port: rpcPort }
  const { transitionToActive, transitionToStandby } = HAServiceProtocol
  await client.call(address, transitionToActive, { source: 'userForced' }, CALL)
  await client.call(address, NamespaceProtocol.mkdir, { path: '/dir/ä😀' }, CALL)
  for (const entry of ['one', 'zwei "ü" <&>']) {
    await client.call(address, NamespaceProtocol.append, { path: '/dir/file', entry }, CALL)
  }
  await client.call(address, transitionToStandby, { source: 'userForced' }, CALL)
  const states = await client.call(address, HAServiceProtocol.getServiceStatus, {}, CALL)
  expect(states.state, readFileSync(logFile, 'utf8')).toBe('standby')
}

test.each(QUORUMS.map(kinds => ({ kinds, name: kinds.join(', ') })))(
  'the offline edits viewer reads the segments that a reference NameNode wrote to the JournalNodes $name',
  async ({ kinds }) => {
    const { path: root, remove } = temporaryDirectory('reference-edits')
    teardown.add(remove)
    const nodes = await startJournalNodes(root, kinds)
    const [rpcPort = 0] = await freePorts(1)
    const conf = join(root, 'conf')
    const quorum = nodes.map(({ rpc }) => `127.0.0.1:${rpc.port}`).join(';')
    const hdfs = {
      'dfs.namenode.shared.edits.dir': `qjournal://${quorum}/${NAMESERVICE}`,
      [`dfs.namenode.rpc-address.${NAMESERVICE}.nn1`]: `127.0.0.1:${rpcPort}`,
    }
    writeSite(conf, { core: {}, hdfs })
    await writeSome(conf, rpcPort, join(root, 'nn1.log'))
    const current = join(nodes[1]?.directoryOf(NAMESERVICE) ?? '', 'current')
    // This JournalNode may lag, because the NameNode waits only for a majority.
    const finalized = (): string | undefined =>
      readdirSync(current).find(file => /^edits_\d+-\d+$/.test(file))
    const name = await until('a finalized segment', finalized)
    const segment = join(current, name)
    const xml = join(root, 'edits.xml')
    await oev(['-i', segment, '-o', xml])
    const text = readFileSync(xml, 'utf8')
    const opcodes = [...text.matchAll(/<OPCODE>OP_(\w+)</g)].map(found => found[1])
    expect(opcodes).toEqual([
      'START_LOG_SEGMENT',
      'MKDIR',
      'MKDIR',
      'ADD',
      'CLOSE',
      'SET_XATTR',
      'SET_XATTR',
      'END_LOG_SEGMENT',
    ])
    expect(text).toContain('<PATH>/dir/file</PATH>')
    expect(text).toContain('<NAME>entry.2</NAME>')
    const again = join(root, 'again')
    await oev(['-p', 'binary', '-i', xml, '-o', again])
    expect(readFileSync(again).equals(readFileSync(segment))).toBe(true)
  },
)
