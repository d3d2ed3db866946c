/* Asks Hadoop and ZooKeeper for the answers in the table with which Baton's trust store is tested. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { run } from '../../../support/child.ts'
import { javaCommand } from '../../../support/java.ts'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'
import {
  JUDGE,
  REFUSED_ONLY_BY_JAVA,
  TRUST_TABLE,
} from '../../../../packages/security/test/trust-table.ts'

const ROWS = [...TRUST_TABLE, ...REFUSED_ONLY_BY_JAVA]
const { path: directory, remove } = temporaryDirectory('java-trust')
afterAll(remove)

test('Java gives the answers of the table on the web ports, the quorum and the client port', async () => {
  const folders = ROWS.map(({ identity, trusted }, at) => {
    const folder = join(directory, String(at))
    mkdirSync(folder)
    writeFileSync(join(folder, 'judge.pem'), JUDGE.key + JUDGE.certificates)
    writeFileSync(join(folder, 'peer.pem'), identity.key + identity.certificates)
    writeFileSync(join(folder, 'trusted.pem'), trusted.join(''))
    return folder
  })
  const program = join(ROOT, 'test/real/peers/java/JavaTrust.java')
  const { stdout } = await run([...javaCommand(['zookeeper', 'hadoop'], program), ...folders])
  const ports = ['web', 'quorum', 'clientPort']
  const answers = stdout.match(/(?<=^answer ).*/gm)
  const titled = (text, at) => `${ROWS[Math.floor(at / ports.length)].title}: ${text}`
  const pinned = ROWS.flatMap(row => ports.map(port => [port, ...row.accepted].join(' ')))
  expect(answers.map(titled)).toEqual(pinned.map(titled))
}, 240_000)
