/** The mixed loads of a JournalNode. The other client is a NameNode that writes small batches. */
import { Agent, get } from 'node:http'
import { finished } from 'node:stream/promises'
import { IpcClient } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import type { Teardown } from '../../support/child.ts'
import { RawWriter } from '../journal-load.ts'
import { JournalRig } from '../journal-rig.ts'
import type { MixedLoad, Stage } from './mixed-load.ts'
import { openStandby } from './standby.ts'
import { inLoops, timeBeside } from './timing.ts'

interface Journal {
  readonly rig: JournalRig
  /** The writer whose waits are measured. */
  readonly nameNode: RawWriter
  /** The writer of another journal, with a connection of its own. */
  readonly other: RawWriter
}

const WARM_CALL_COUNT = 5000
const SMALL_BATCH_BYTES = 200
const LARGE = { opBytes: 2000, batchCount: 250 }

const stage: Stage<Journal> = {
  async start({ kind, build }, teardown) {
    const hdfs = { 'dfs.ha.tail-edits.in-progress': 'true' }
    const rig = await JournalRig.create(kind, { hdfs }, build)
    teardown.add(() => rig.stop())
    await rig.restart('1g')
    const nameNode = await openWriter(rig, 'small', teardown)
    await inLoops({ count: WARM_CALL_COUNT, width: 1 }, () => writeSmall(nameNode))
    return { rig, nameNode, other: await openWriter(rig, 'large', teardown) }
  },
  cpuMs: ({ rig }) => 1000 * rig.cpuSeconds,
}

async function openWriter(rig: JournalRig, id: string, teardown: Teardown): Promise<RawWriter> {
  const client = new IpcClient(createNodeRuntime(), { user: 'hdfs' })
  teardown.add(() => client.close())
  const writer = new RawWriter(client, rig.address, id)
  await writer.begin()
  return writer
}

function writeSmall(writer: RawWriter): Promise<number> {
  return writer.send(1, SMALL_BATCH_BYTES)
}

const tail: MixedLoad<Journal> = {
  name: 'tail',
  title: 'a standby asks a JournalNode 20 times for N edits of 2 KB',
  usualSize: 500,
  stage,
  async run({ rig, nameNode, other }, size, teardown) {
    const { opBytes, batchCount } = LARGE
    await inLoops({ count: size / batchCount, width: 1 }, () => other.send(batchCount, opBytes))
    const standby = openStandby(rig.address, teardown)
    const read = async (): Promise<void> => {
      const bytes = await standby(other.tailRequest(size))
      if (bytes < size * opBytes) throw new Error(`the answer for ${size} edits has ${bytes} bytes`)
    }
    return timeBeside(
      () => writeSmall(nameNode),
      () => inLoops({ count: 20, width: 1 }, read),
    )
  },
}

const scrapers: MixedLoad<Journal> = {
  name: 'scrapers',
  title: "N connections each ask ten times for a JournalNode's metrics",
  usualSize: 19,
  stage,
  run({ rig, nameNode }, size, teardown) {
    const agent = new Agent({ keepAlive: true })
    teardown.add(() => agent.destroy())
    const url = `${rig.httpUrl}/jmx?qry=Hadoop:service=JournalNode,name=Journal-small`
    const scrape = async (): Promise<void> => {
      const answer = await new Promise((resolve, reject) => {
        get(url, { agent }, resolve).on('error', reject)
      })
      await finished(answer.resume())
      if (answer.statusCode !== 200) throw new Error(`${url} has answered ${answer.statusCode}`)
    }
    return timeBeside(
      () => writeSmall(nameNode),
      () => inLoops({ count: 10 * size, width: size }, scrape),
    )
  },
}

export const JOURNAL_LOADS: readonly MixedLoad<Journal>[] = [tail, scrapers]
