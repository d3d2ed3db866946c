/* Breaks one nameservice of a federation whose NameNodes have equal ids, and follows the advice. */
import { HAServiceProtocol } from '@baton/hadoop'
import { NamespaceProtocol } from '@baton/reference-namenode'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { Federation, IDS } from '../../test/simulated-federation.ts'

const NAMES = ['sales', 'logs', 'users']
const IS_FULL = import.meta.env.MODE === 'full'

/** `ends` is a rule whose finding the advised commands must remove. */
const FAULTS = {
  'a pause': {
    ends: 'paused',
    cause: (site, name) => site.baton('m1', `pause -ns ${name} --reason test`),
  },
  'an observer in place of the standby': {
    ends: 'no-standby',
    cause: (site, name) =>
      site.call(site.hostOf(name, 'nn2'), HAServiceProtocol.transitionToObserver, {
        source: 'userForced',
      }),
  },
  'the loss of the znodes': {
    ends: 'not-formatted',
    cause: (site, name) =>
      site.callEnsemble(['h1', 'h2', 'h3'], async zk => {
        const parent = `/hadoop-ha/${name}`
        const { children } = await zk.getChildren(parent)
        const paths = [...children.map(child => `${parent}/${child}`), parent]
        await Promise.all(paths.map(path => zk.delete(path)))
      }),
  },
  'an outage during a pause': {
    ends: 'no-active',
    async cause(site, name) {
      await site.baton('m1', `pause -ns ${name} --reason test`)
      site.end(name, 'nn1', 'namenode')
    },
  },
  'safe mode': {
    cause: (site, name) =>
      site.call(site.hostOf(name, 'nn1'), NamespaceProtocol.setSafeMode, { on: true }),
  },
  'a dead active NameNode': { cause: (site, name) => site.end(name, 'nn1', 'namenode') },
  'a dead controller': { cause: (site, name) => site.end(name, 'nn2', 'zkfc') },
  'a lost host': { cause: (site, name) => site.sim.host(site.hostOf(name, 'nn2')).crash() },
}

/** A command ends before the first word that is no option, id, address or name of a nameservice. */
const ARGUMENT = `(?:--?[a-zA-Z][\\w-]*|nn\\d|hdfs://[\\w:]+|\\S+=\\w+|${NAMES.join('|')}|NAMESERVICE)`
const COMMAND = new RegExp(
  `(?:baton (?:fence test|journal \\w+|\\w+)|hdfs dfsadmin)(?: ${ARGUMENT})*`,
  'g',
)

async function followAdvice(site, broken: string, from: string, fault) {
  const json = async line => JSON.parse((await site.baton(from, `${line} --json`)).stdout)
  const hosts = IDS.map(id => site.hostOf(broken, id))
  const readHealthy = async () =>
    (await json('status')).nameservices
      .filter(({ nameservice }) => nameservice !== broken)
      .map(({ verdict, findings }) => [verdict.text, findings.map(({ rule }) => rule)])
  const readFindings = async () => [
    ...(await json('status')).nameservices.flatMap(({ findings }) => findings),
    ...(await json('check')).findings,
  ]
  const identify = ({ rule, subjects }) => JSON.stringify([rule, subjects])
  const usual = (await readFindings()).map(identify)
  const healthy = await readHealthy()

  await fault.cause(site, broken)
  await site.sim.runFor(15_000)

  const found = (await readFindings()).filter(one => !usual.includes(identify(one)))
  expect(found).not.toEqual([])
  for (const { subjects, key, why } of found) {
    expect(subjects, why).toMatchObject([{ nameservice: broken }])
    expect([null, ...hosts]).toContain(subjects[0].host)
    // Only check prints the findings of all nameservices in one list.
    if (key !== undefined) expect(why).toMatch(new RegExp(`^(nameservice )?${broken}\\b`))
  }

  const { nameserviceId, advice } = await json('explain')
  expect((await site.baton(from, 'explain')).stdout).toMatch(new RegExp(`^${nameserviceId}: `))
  const waiting = (await json('explain --why-not')).findings
  const texts = [
    ...found.map(({ remedy }) => remedy),
    ...waiting.filter(one => one.nameserviceId === broken).map(one => one.advice),
    ...(nameserviceId === broken ? advice : []),
  ].join('\n')
  const names = [broken, ...hosts].join('|')
  const selection = new RegExp(`(-ns |nameservice.id=|-fs hdfs://)(${names})\\b`)
  const commands = new Set(texts.match(COMMAND))
  // A daemon that is started on a host finds its nameservice by its address.
  commands.delete('baton zkfc')
  for (const command of commands) {
    expect(command).toMatch(selection)
    if (command.startsWith('hdfs ')) continue
    const [, host = from] = new RegExp(`${command} on (m\\d)`).exec(texts) ?? []
    const { rc, stdout, stderr } = await site.baton(host, command.slice('baton '.length))
    // The exit code of a report says what it has found.
    if (/ (status|check|-checkHealth) /.test(command))
      expect(stdout + stderr).toMatch(new RegExp(names))
    else expect(rc, `${command}: ${stdout}${stderr}`).toBe(0)
    await site.sim.runFor(10_000)
  }

  expect(await readHealthy()).toEqual(healthy)
  if (fault.ends === undefined) return
  expect(found.map(({ rule }) => rule)).toContain(fault.ends)
  expect((await readFindings()).map(({ rule }) => rule)).not.toContain(fault.ends)
}

const federations = fc.shuffledSubarray(NAMES, { minLength: 2 }).chain(names =>
  fc.record({
    seed: fc.nat(1_000),
    names: fc.constant(names),
    broken: fc.constantFrom(...names),
    asking: fc.constantFrom(...names),
  }),
)

test.each(IS_FULL ? Object.keys(FAULTS) : ['an outage during a pause', 'a lost host'])(
  'after %s, each finding and each advised command addresses the broken nameservice',
  async fault => {
    const holds = fc.asyncProperty(federations, async ({ seed, names, broken, asking }) => {
      const site = await new Federation(seed, names).boot()
      await followAdvice(site, broken, site.hostOf(asking, 'nn1'), FAULTS[fault])
    })
    const runs = IS_FULL ? { numRuns: 2 } : { seed: 1, numRuns: 1 }
    await fc.assert(holds, { ...runs, endOnFailure: true, interruptAfterTimeLimit: undefined })
  },
)
