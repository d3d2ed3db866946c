import { randomInt } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ConfigError, parseZooCfg } from '@baton/server'
import fc from 'fast-check'
import { afterAll, expect, test } from 'vitest'
import { run } from '../../../support/child.ts'
import { javaCommand } from '../../../support/java.ts'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'

/*
 * Parses the same random zoo.cfg files with Java's QuorumPeerConfig and with Baton. Compares
 * whether the server is standalone, the text for peers and /zookeeper/config, and which sets of
 * voters are a quorum.
 */

const PROGRAM = join(ROOT, 'test/real/peers/java/QuorumText.java')
const FILES_COUNT = 400

const { path: directory, remove } = temporaryDirectory('peers-quorum')
afterAll(() => remove())

const host = fc.constantFrom('127.0.0.1', 'localhost', '[::1]', '[2001:db8:0:1::a]', '10.1.2.3')

/** Ids stay below 16, because for larger ids the order in Java's text depends on the whole file. */
const servers = fc.uniqueArray(
  fc.record({
    sid: fc.integer({ min: 0, max: 15 }),
    host,
    kind: fc.constantFrom('', '', ':participant', ':observer'),
    client: fc.constantFrom('', '', ';', ';2181', ';127.0.0.1:2181', ';[::1]:2181'),
  }),
  { minLength: 1, maxLength: 7, selector: server => server.sid },
)

const files = fc.record({
  servers,
  /** The group of each server, or null if the file has no groups. */
  groups: fc.option(fc.array(fc.integer({ min: 1, max: 3 }), { minLength: 7, maxLength: 7 })),
  weights: fc.array(fc.integer({ min: -1, max: 3 }), { minLength: 7, maxLength: 7 }),
  alone: fc.boolean(),
})

type File = typeof files extends fc.Arbitrary<infer T> ? T : never

function textOf(file: File, dataDir: string): string {
  const voters = file.servers.filter(server => server.kind !== ':observer')
  const lines = file.servers.map(
    ({ sid, host: at, kind, client }) =>
      `server.${sid}=${at}:${2000 + sid}:${3000 + sid}${kind}${client}`,
  )
  const byGroup = new Map<number, number[]>()
  if (file.groups !== null) {
    for (const [index, { sid }] of voters.entries()) {
      const group = file.groups[index] ?? 1
      byGroup.set(group, [...(byGroup.get(group) ?? []), sid])
      const weight = file.weights[index] ?? -1
      if (weight >= 0) lines.push(`weight.${sid}=${weight}`)
    }
  }
  for (const [group, sids] of byGroup) lines.push(`group.${group}=${sids.join(':')}`)
  return [
    `dataDir=${dataDir}`,
    'clientPort=2181',
    'clientPortAddress=0.0.0.0',
    'initLimit=10',
    'syncLimit=5',
    // This is always set, because Java would otherwise keep the value from the previous file.
    `standaloneEnabled=${file.alone}`,
    ...lines,
    '',
  ].join('\n')
}

/** Describes a configuration in the format of `QuorumText.java`. */
function describe(text: string): string {
  const { quorum } = parseZooCfg(text, 'zoo.cfg')
  if (quorum === undefined) return 'standalone'
  const { verifier } = quorum
  const voters = [...verifier.voters].sort((a, b) => a - b)
  let answers = ''
  for (let set = 0; set < 1 << voters.length; set++) {
    const sids = voters.filter((_, at) => ((set >> at) & 1) === 1)
    answers += verifier.containsQuorum(new Set(sids)) ? '1' : '0'
  }
  return ['ensemble', verifier.text.replaceAll('\n', '|'), answers].join('\t')
}

/**
 * Only Baton refuses a group whose weights are all 0. Java accepts it, and then never elects a
 * leader.
 */
const ONLY_OURS = /every weight is 0/

const seed = Number(process.env['BATON_SEED'] ?? randomInt(2 ** 31))
const again = `BATON_SEED=${seed} npm run test:peers:all -- quorum-config`

test(`Java and Baton interpret the same zoo.cfg in the same way (again: ${again})`, async () => {
  const texts = fc.sample(files, { numRuns: FILES_COUNT, seed }).map((file, index) => {
    const dataDir = join(directory, `${index}`)
    mkdirSync(dataDir)
    writeFileSync(join(dataDir, 'myid'), `${file.servers[0]?.sid ?? 0}\n`)
    return textOf(file, dataDir)
  })
  const paths = texts.map((text, index) => {
    const path = join(directory, `${index}`, 'zoo.cfg')
    writeFileSync(path, text)
    return path
  })
  const { stdout } = await run([...javaCommand('zookeeper', PROGRAM), ...paths])
  const lines = stdout.trim().split('\n')
  expect(lines).toHaveLength(FILES_COUNT)
  const kinds = new Map<string, number>()
  for (const [index, text] of texts.entries()) {
    const expected = lines[index] ?? ''
    const ours = outcome(text)
    const kind = expected.split('\t')[0] ?? ''
    kinds.set(kind, (kinds.get(kind) ?? 0) + 1)
    if (ONLY_OURS.test(ours)) continue
    const found = ours.startsWith('refused') && kind === 'refused' ? expected : ours
    expect(found, `file ${index}:\n${text}`).toBe(expected)
  }
  for (const kind of ['ensemble', 'standalone', 'refused']) {
    expect(kinds.get(kind), `files that are ${kind}`).toBeGreaterThan(10)
  }
})

function outcome(text: string): string {
  try {
    return describe(text)
  } catch (error) {
    if (error instanceof ConfigError) return `refused\t${error.problems.join('; ')}`
    throw error
  }
}
