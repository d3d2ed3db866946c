/**
 * Runs the daily commands on a secured site: as each caller, on a host with a NameNode and on one
 * without, and beside Hadoop's parts and then Baton's. Hadoop's own commands say what a caller may do.
 */
import { expect, onTestFinished, test } from 'vitest'
import type { Ended } from '../../../support/child.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { canBoot, type SystemdHost } from '../../systemd/host.ts'
import { buildDeb } from '../../systemd/packages.ts'
import { activeOf, eachHost, JavaPair } from './java-pair.ts'
import { PRODUCTION_SITE, takeFenced } from './production-site.ts'
import { kinitAsPerson, kinitAsService, ORDINARY_USER } from './secured-site.ts'

interface Caller {
  readonly account: string
  readonly kinit?: string
  readonly needsNameNode?: boolean
}

const EXPIRED = `${kinitAsPerson('hdfs', '-l 2s')}; while klist -s; do sleep 0.3; done`

const CALLERS: Readonly<Record<string, Caller>> = {
  'nn/HOST': { account: 'hdfs', kinit: kinitAsService('nn'), needsNameNode: true },
  'root without a ticket': { account: 'root' },
  'hdfs without a ticket': { account: 'hdfs' },
  'hdfs with an expired ticket': { account: 'hdfs', kinit: EXPIRED },
  'the superuser': { account: 'hdfs', kinit: kinitAsPerson('hdfs') },
  'the superuser without keytabs': { account: ORDINARY_USER, kinit: kinitAsPerson('hdfs') },
  'an ordinary user': { account: ORDINARY_USER, kinit: kinitAsPerson(ORDINARY_USER) },
  'an ordinary user with keytabs': { account: 'hdfs', kinit: kinitAsPerson(ORDINARY_USER) },
}

/** What one caller can do on one host. */
interface Rights {
  /** The results of `hdfs haadmin`. A failover to the active NameNode only tests the right. */
  readonly getState: Ended
  readonly failover: Ended
  /** The caller can read the daemons' keytabs. */
  readonly hasKeytab: boolean
  readonly hasTicket: boolean
}

const maySeeAll = ({ failover, hasKeytab }: Rights) => failover.exitCode === 0 || hasKeytab
/** A keytab does not help a person who is denied. */
const mayChange = ({ failover, hasKeytab, hasTicket }: Rights) =>
  failover.exitCode === 0 || (hasKeytab && !hasTicket)

const GET_STATE = 'haadmin -getServiceState $active'
const FAILOVER = 'haadmin -failover $standby $active'
const sameAs = ({ exitCode, stdout }: Ended) => ({ exitCode, stdout })
const DONE = { exitCode: 0 }
const DENIED = { exitCode: 1, text: expect.stringMatching(/kinit|sudo -u hdfs/) }
const prints = (pattern: RegExp) => ({ stdout: expect.stringMatching(pattern) })

interface Command {
  readonly words: string
  readonly expected: (rights: Rights) => object
  readonly needsBaton?: boolean
}

const COMMANDS: readonly Command[] = [
  { words: GET_STATE, expected: ({ getState }) => sameAs(getState) },
  { words: FAILOVER, expected: ({ failover }) => sameAs(failover) },
  // Each caller has a ticket or a keytab, and Hadoop tells the state to every principal.
  { words: 'status', expected: () => prints(/^mycluster: nn\d is active/) },
  { words: 'check', expected: () => prints(/^(?![^]*ERROR)[^]*\nchecked: this host/) },
  { words: 'ok-to-stop journalnode server --wait 20', expected: () => DONE },
  { words: 'history', needsBaton: true, expected: rights => (maySeeAll(rights) ? DONE : DENIED) },
  {
    words: 'pause --reason test && baton resume',
    needsBaton: true,
    expected: rights => (mayChange(rights) ? DONE : DENIED),
  },
  { words: 'switchover', expected: rights => (mayChange(rights) ? DONE : DENIED) },
]

/** All daemons are healthy, so these words could only come from a denial. */
const BLAMES_DAEMON = /[0-2] of 3 answer|does not answer|unhealthy|no majority|journalctl/

test.runIf(canBoot)(
  "Baton's commands do for each caller what Hadoop's do, and blame no daemon for a denial",
  async () => {
    const made = temporaryDirectory('deb')
    onTestFinished(() => made.remove())
    const pair = await JavaPair.start(await buildDeb(made.path), 'units', PRODUCTION_SITE)
    await tryAllCallers(pair, 'Hadoop')
    await eachHost(pair, await activeOf(pair))
    await tryAllCallers(pair, 'Baton')
    expect(await takeFenced(pair.hosts)).toEqual([])
  },
  3_600_000,
)

async function tryAllCallers(pair: JavaPair, software: 'Hadoop' | 'Baton'): Promise<void> {
  const commands = COMMANDS.filter(({ needsBaton }) => software === 'Baton' || !needsBaton)
  const [, withNameNode, withoutNameNode] = pair.hosts
  for (const host of [withNameNode, withoutNameNode]) {
    for (const [name, caller] of Object.entries(CALLERS)) {
      if (caller.needsNameNode && host === withoutNameNode) continue
      const title = `${name} on ${host.name}, beside ${software}'s parts`
      await tryCommands(pair, commands, { host, caller, title })
    }
  }
}

async function tryCommands(
  pair: JavaPair,
  commands: readonly Command[],
  { host, caller, title }: { host: SystemdHost; caller: Caller; title: string },
): Promise<void> {
  const active = await activeOf(pair)
  const run = (script: string) =>
    host.run(
      `cd /; sudo -u ${caller.account} active=nn${active + 1} standby=nn${2 - active} sh -ec "$(cat)"`,
      script,
    )
  expect(await run(caller.kinit ?? 'true'), title).toMatchObject(DONE)
  const rights = {
    getState: await run(`hdfs ${GET_STATE}`),
    failover: await run(`hdfs ${FAILOVER}`),
    hasKeytab: caller.account !== ORDINARY_USER,
    hasTicket: (await run('klist -s')).exitCode === 0,
  }
  const principalInCache = async () => (await run('klist | grep Default')).stdout
  const principal = await principalInCache()

  for (const { words, expected } of commands) {
    const ended = await run(`baton ${words}`)
    const label = `${title}: baton ${words}: exit code ${ended.exitCode}\n${ended.text}`
    expect.soft(ended, label).toMatchObject(expected(rights))
    expect.soft(ended.text, label).not.toMatch(BLAMES_DAEMON)
  }

  const { State } = await pair.beanOn(pair.hosts[active], 'NameNodeStatus')
  expect.soft(State, title).toBe(mayChange(rights) ? 'standby' : 'active')
  expect.soft(await principalInCache(), title).toBe(principal)
  await run('kdestroy')
}
