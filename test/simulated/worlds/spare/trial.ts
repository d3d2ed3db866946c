/**
 * Asks Baton in each state of a story, and acts on the answers. An action spoils the site, so the
 * story is then played again from its seed.
 */
import { Simulation } from '@baton/simulation'
import { CARELESS_CHANGES } from './careless-changes.ts'
import { CHANGES_IN_ANY_ORDER } from './changes-in-any-order.ts'
import { randomLayout, USUAL_LAYOUT } from './layout.ts'
import { PROCEDURES } from './procedures.ts'
import { EXCUSED, findRemedyForRetired, FORECAST, listQuestions, USERS } from './questions.ts'
import { Site } from './site.ts'
import { settle } from './steps.ts'

/** In this state, a refusal is acted on too, and must prove to be necessary. */
const HEALTHY = 'the site is healthy'

const endingHealthy = ({ steps, needs }) => ({
  needs,
  async *steps(site, random) {
    yield* steps(site, random)
    await settle(site)
    yield HEALTHY
  },
})

export const STORIES = {
  'no change': endingHealthy({ steps: () => [] }),
  ...CARELESS_CHANGES,
  ...CHANGES_IN_ANY_ORDER,
  ...Object.fromEntries(
    Object.entries(PROCEDURES).map(([name, procedure]) => [name, endingHealthy(procedure)]),
  ),
}

const randomOf = (seed, name) => new Simulation({ seed }).random.fork(name)

/** Starts the site of a story. Seed 0 has the usual layout, and every other seed a random one. */
async function begin(story: string, seed: number) {
  const { steps, needs } = STORIES[story]
  const random = randomOf(seed, story)
  const layout = { ...(seed === 0 ? USUAL_LAYOUT : randomLayout(random)), ...needs }
  const site = await new Site(seed, layout).boot()
  return { site, layout, steps: steps(site, random), states: [] }
}

/** Plays on to the state with the index `at`. Returns its name, or undefined after the last state. */
async function advance({ steps, states }, at: number): Promise<string | undefined> {
  while (states.length <= at) states.push((await steps.next()).value)
  return states[at]
}

/**
 * Returns the wrong answers, and the numbers of questions, actions and known limits. `only` selects
 * among texts such as "server h2 has started: ok-to-stop all on h3". Of the questions other than the forecast,
 * only a random `share` is asked.
 */
export async function runTrial(story: string, seed: number, { only = /./, share = 1 } = {}) {
  const random = randomOf(seed, `questions of ${story}`)
  const result = { wrong: [], questionCount: 0, actionCount: 0, excusedCount: 0 }
  const { blocksLinks = false } = STORIES[story]
  // The manual says that `ok-to-stop` and `fence test` do not see every blocked link.
  const isAsked = question => question.isOfAnyHost || !blocksLinks
  // In the other stories, a daemon may be about to start or to join, which would disprove a true "no".
  const isSettled = story in CHANGES_IN_ANY_ORDER
  let play
  for (let at = 0, state; state !== HEALTHY; at++) {
    play ??= await begin(story, seed)
    state = await advance(play, at)
    if (state === undefined) break
    for (const question of listQuestions(play.site).filter(isAsked)) {
      const isChosen = question === FORECAST || random.chance(share)
      if (!isChosen || !only.test(`${state}: ${question.name}`)) continue
      play ??= await begin(story, seed)
      await advance(play, at)
      const user = random.pick(USERS)
      const hosts = question.isOfAnyHost ? ['client', ...play.site.hosts] : ['client']
      const answers = []
      // While all links work, all hosts see the same, so any one of them stands for all.
      for (const host of blocksLinks ? hosts : [random.pick(hosts)])
        answers.push({ host, ...(await question.ask(play.site, { user, host })) })
      const promise = answers.find(({ isYes }) => isYes)
      result.questionCount++
      const remedies = answers.flatMap(answer => answer.remedies ?? [])
      const misleading =
        play.site.retired.length > 0 && (await findRemedyForRetired(play.site, remedies))
      if (misleading)
        result.wrong.push(describeFault(play, misleading, 'a retired daemon is named'))
      const refusal = answers.find(({ isYes, isNo }) =>
        state === HEALTHY ? !isYes : isNo && isSettled,
      )
      if (!promise && !refusal) continue
      const harm = await question.act(play.site, (promise ?? answers[0]).text)
      const wrong = harm ? promise : refusal
      if (wrong && harm !== EXCUSED) {
        const answer = `${question.name}, as ${user} on ${wrong.host}: ${wrong.text}`
        result.wrong.push(
          describeFault(play, answer, harm ? `a false promise: ${harm}` : 'a needless refusal'),
        )
      }
      result.actionCount++
      if (harm === EXCUSED) result.excusedCount++
      play = undefined
    }
  }
  return result
}

function describeFault({ layout, states }, answer: string, fault: string) {
  return {
    fault,
    answer,
    states: [...states],
    layout: JSON.stringify({ ...layout, entries: undefined }),
  }
}

// Tests that build their own site take these from the same bundle.
export { statusOf } from './questions.ts'
export { Site }
