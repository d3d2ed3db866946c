import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { linkBacklog } from '../../../support/journal-backlog.ts'
import { BATON } from '../../../support/paths.ts'
import { JOURNAL_ID } from '../../journal-edits.ts'
import { JournalRig } from '../../journal-rig.ts'
import { costOfCommand } from '../feature.ts'
import type { Feature } from '../feature.ts'
import { SEGMENT_OPS, writeJournal } from '../journal-files.ts'

const JOURNAL_NODE_COUNT = 3
/** Saves the segments that the file `urls` names, with one connection to each JournalNode. */
const CURL_AND_SHA256SUM =
  'curl --silent --fail --fail-early --noproxy "*" --create-dirs --config urls && ' +
  'find copies -type f -exec sha256sum {} +'

export const features = [
  compare(200, 'small segments', SEGMENT_OPS.small),
  compare(1, 'segments of 20 MB', SEGMENT_OPS.large),
]

function compare(usualSize: number, unit: string, opCount: number): Feature {
  return {
    name: '`journal compare`, three JournalNodes',
    usualSize,
    unit,
    baseline: 'curl and sha256sum',
    async prepare(size, { directory, teardown }) {
      const original = join(directory, 'original')
      const firstTxids = writeJournal(original, size, opCount)
      const rigs: JournalRig[] = []
      while (rigs.length < JOURNAL_NODE_COUNT) {
        const rig = await JournalRig.create('baton')
        teardown.add(() => rig.stop())
        linkBacklog(original, join(rig.directory, 'edits', JOURNAL_ID, 'current'))
        await rig.restart()
        rigs.push(rig)
      }
      const hosts = rigs.map(({ address }) => `${address.host}:${address.port}`).join(';')
      rigs[0].configure({ 'dfs.namenode.shared.edits.dir': `qjournal://${hosts}/${JOURNAL_ID}` })
      const env = { HADOOP_CONF_DIR: rigs[0].configuration }
      const downloads = rigs.flatMap(rig => firstTxids.map(txid => downloadLines(rig, txid)))
      writeFileSync(join(directory, 'urls'), downloads.join(''))
      return {
        baton: () => costOfCommand([...BATON, 'journal', 'compare'], { env }),
        baseline: () => costOfCommand(['sh', '-c', CURL_AND_SHA256SUM], { cwd: directory }),
      }
    },
  }
}

/** Returns the lines of curl's configuration file that download one segment. */
function downloadLines({ httpUrl, address }: JournalRig, txid: number): string {
  const url = `${httpUrl}/getJournal?jid=${JOURNAL_ID}&segmentTxId=${txid}`
  return `url = "${url}"\noutput = "copies/${address.port}/${txid}"\n`
}
