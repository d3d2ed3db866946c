/** Compares the count with a dumb twin, for every set of votes of small ensembles. */
import { expect, test } from 'vitest'
import { canLoseAnyOne, isQuorum } from './majority.ts'

const range = count => Array.from({ length: count }, (_, at) => at)
const allVotes = count =>
  range(2 ** count).map(bits => range(count).map(at => !!(bits & (1 << at))))

/** Each yes cancels a no, and a yes must be left over. */
function outvotes(ballots) {
  const [yes, no] = [ballots.filter(vote => vote), ballots.filter(vote => !vote)]
  while (no.length > 0) {
    no.pop()
    yes.pop()
  }
  return yes.length > 0
}

/** A server casts as many ballots as it has weight, and each group with ballots then casts one. */
const byGroups = (groups, weights) => votes =>
  outvotes(
    groups
      .map(group => group.flatMap(at => Array(weights[at]).fill(votes[at])))
      .filter(ballots => ballots.length > 0)
      .map(outvotes),
  )

function serverList(count, groups = [], weights = []) {
  // The ids descend, so that a position cannot be mistaken for an id.
  const sids = range(count).map(at => 9 - at)
  const lines = [
    ...sids.map(sid => `server.${sid}=h${sid}:2888:3888`),
    ...groups.map((group, at) => `group.${at}=${group.map(one => sids[one]).join(':')}`),
    ...weights.map((weight, at) => `weight.${sids[at]}=${weight}`),
  ]
  return { part: 'server', party: 'server', rule: { config: lines.join('\n'), sids } }
}

const weighted = (groups, weights) => [
  `servers in the groups ${JSON.stringify(groups)} with the weights ${weights}`,
  weights.length,
  serverList(weights.length, groups, weights),
  byGroups(groups, weights),
]

test.each([
  ...range(6).map(count => [`${count} members without a list`, count, undefined, outvotes]),
  ...[1, 2, 3, 4, 5].map(count => [`${count} servers`, count, serverList(count), outvotes]),
  ["a controller's JournalNodes", 4, { part: 'journalnode', party: 'zkfc' }, outvotes],
  ["a controller's servers", 3, { part: 'server', party: 'zkfc' }, votes => votes.some(Boolean)],
  weighted([[0, 1, 2]], [1, 3, 1]),
  weighted([[0, 1, 2, 3]], [2, 1, 1, 0]),
  weighted([[0], [1, 2], [3, 4, 5]], [1, 1, 1, 1, 2, 1]),
  weighted([[0], [1, 2], [3]], [1, 2, 1, 0]),
  ['a rule that cannot be parsed', 3, serverList(3, [[0]]), () => false],
])('the quorums of %s are those of the twin', (_, count, list, twin) => {
  const cases = allVotes(count)
  expect(cases.map(votes => isQuorum(votes, list))).toEqual(cases.map(twin))
  const lacksAtMostOne = (votes, fewer) =>
    fewer.every((vote, at) => votes[at] || !vote) &&
    votes.filter(Boolean).length - fewer.filter(Boolean).length <= 1
  expect(cases.map(votes => canLoseAnyOne(votes, list))).toEqual(
    cases.map(votes => cases.filter(fewer => lacksAtMostOne(votes, fewer)).every(twin)),
  )
})
