/** Reads the status in states in which a party has an outdated list, or tells its list in another way. */
import { expect, inject, test } from 'vitest'
import { importBundled } from '../bundle.ts'
import { plainServers, USUAL_LAYOUT } from './layout.ts'

const { Site, statusOf } = inject('needsSources')
  ? await import('./trial.ts')
  : await importBundled(new URL('trial.ts', import.meta.url))

const SEATS = ['h3', 'h4', 'h5']
const boot = layout =>
  new Site(1, { ...USUAL_LAYOUT, journalNodes: SEATS, ...plainServers(SEATS), ...layout }).boot()
const findingsOf = async (site, rule) =>
  (await statusOf(site, {})).findings.filter(one => one.rule === rule)

test('a leader without clients is judged by its own list, and not by that of its followers', async () => {
  const servers = [...plainServers(SEATS).servers, { seat: 'h6', isObserver: true }]
  const site = await boot({ servers, zooLines: ['leaderServes=no'] })
  const followers = []
  for (const seat of SEATS) if ((await site.modeOf(seat)) === 'follower') followers.push(seat)
  const [staying, leaving] = followers
  const leader = SEATS.find(seat => !followers.includes(seat))
  site.edit(plainServers([staying, leader, 'h6']))
  for (const seat of [staying, 'h6']) {
    site.start(seat, 'server')
    await site.until(() => site.modeOf(seat))
  }
  site.kill(leaving, 'server')
  const [outdated] = await findingsOf(site, 'list-outdated')
  expect(outdated.why).toContain(
    `${leader}:2181, which leads, the list is h3:2181, h4:2181, h5:2181`,
  )
  expect(await findingsOf(site, 'coordination-server-down')).toMatchObject([
    { about: `${leaving}:2181` },
  ])
})

test('stale files cause no critical finding while the standby is down, and hide no start command', async () => {
  const site = await boot({ journalNodes: ['h3', 'h6', 'h7'] })
  site.copyDirectory('journalnode', 'h6', 'h4')
  site.copyDirectory('journalnode', 'h7', 'h5')
  site.edit({ journalNodes: SEATS })
  for (const seat of ['h4', 'h5']) site.start(seat, 'journalnode')
  site.kill('h2', 'namenode')
  await site.until(async () => {
    await site.write('h1')
    return (await findingsOf(site, 'journal-too-few-copies')).length > 0
  })
  expect(await findingsOf(site, 'journal-too-few-copies')).toMatchObject([{ severity: 'unclear' }])

  site.kill('h6', 'journalnode')
  expect(await findingsOf(site, 'journalnode-down')).toMatchObject([
    { remedy: expect.stringMatching(/the wanted list has: .*journalnode/) },
  ])
})
