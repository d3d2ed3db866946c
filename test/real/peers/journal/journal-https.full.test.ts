/**
 * Java's and Baton's JournalNodes fetch segments from each other when their web ports accept only
 * HTTPS.
 */
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { PASSWORD, sslSite, writeStores } from '../../../support/certificates.ts'
import { run, Teardown, until } from '../../../support/child.ts'
import { javaCommand } from '../../../support/java.ts'
import {
  JournalNodeProcess,
  journalWriter,
  writeSegment,
} from '../../../support/journal-node-process.ts'
import { temporaryDirectory } from '../../../support/paths.ts'

const JOURNAL = 'mycluster'
const KINDS = ['java', 'java', 'baton']

const teardown = new Teardown()
afterAll(() => teardown.run())

test("Baton's and Java's JournalNodes fetch a missed segment from each other over HTTPS", async () => {
  const { path, remove } = temporaryDirectory('https')
  teardown.add(remove)
  const stores = writeStores(path)
  const provider = `localjceks://file${path}/passwords.jceks`
  for (const side of ['server', 'client']) {
    const args = ['create', `ssl.${side}.keystore.password`, '-value', PASSWORD]
    const main = 'org.apache.hadoop.security.alias.CredentialShell'
    const { exitCode, text } = await run([
      ...javaCommand('hadoop', main),
      ...args,
      '-provider',
      provider,
    ])
    expect(exitCode, text).toBe(0)
  }

  const nodes = []
  for (const [index, kind] of KINDS.entries()) {
    const directory = join(path, `jn${index}`)
    mkdirSync(join(directory, 'conf'), { recursive: true })
    for (const side of ['server', 'client']) {
      const text = sslSite(side, stores, {
        [`ssl.${side}.keystore.password`]: undefined,
        'hadoop.security.credential.provider.path': provider,
      })
      writeFileSync(join(directory, 'conf', `ssl-${side}.xml`), text)
    }
    nodes.push(await JournalNodeProcess.create({ kind, directory, teardown }))
  }
  const shared = nodes.map(({ rpc }) => `${rpc.host}:${rpc.port}`).join(';')
  const start = node =>
    node.start({
      hdfs: {
        'dfs.namenode.shared.edits.dir': `qjournal://${shared}/${JOURNAL}`,
        'dfs.journalnode.sync.interval': '500',
        'dfs.http.policy': 'HTTPS_ONLY',
        'dfs.journalnode.https-address': `127.0.0.1:${node.http.port}`,
      },
    })
  for (const node of nodes) await start(node)

  const writer = journalWriter(
    nodes.map(({ rpc }) => rpc),
    JOURNAL,
  )
  teardown.add(() => writer.close())
  await writer.format(false)
  await writer.recoverUnfinalizedSegments()
  let firstTxid = 1
  const segment = async () => {
    await writeSegment(writer, firstTxid, 5)
    await writer.finalizeLogSegment(firstTxid, firstTxid + 4)
    firstTxid += 5
    return `edits_${String(firstTxid - 5).padStart(19, '0')}-${String(firstTxid - 1).padStart(19, '0')}`
  }
  const untilItHas = (node, name) =>
    until(
      `it has ${name}`,
      () => readdirSync(join(node.directoryOf(JOURNAL), 'current')).includes(name),
      {
        watch: [node.child],
      },
    )

  const [java, otherJava, ours] = nodes
  await segment()
  await ours.stop()
  const missedByOurs = await segment()
  await start(ours)
  await untilItHas(ours, missedByOurs)

  await java.stop()
  const missedByJava = await segment()
  await otherJava.stop()
  await start(java)
  await untilItHas(java, missedByJava)
})
