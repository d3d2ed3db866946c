import { join } from 'node:path'
import { AccessList, Configuration, MachineList, UserGroups } from '@baton/hadoop'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { javaCommand } from '../../../support/java.ts'
import { ROOT } from '../../../support/paths.ts'

const GAPS = ['', ' ', '  ', '\t', '\n', '\r', '\r\n', '\n\t\t', '\n    ', '\u00a0', '\u3000']
const SEPARATORS = [...GAPS, ...GAPS.map(gap => `,${gap}`), ' ,', '\t,', ',,', ';']
const USERS = ['ann:staff', 'bob:ops', 'ops:staff', 'eve:ann', 'joe:staff']
const ADDRESSES = ['10.0.0.1', '10.0.0.2', '10.0.1.0', '10.0.1.3', '10.0.1.4']

/** Joins the words with each separator, and puts each gap around them. */
function spell(words, gaps = GAPS, separators = SEPARATORS) {
  const join = separator =>
    gaps.flatMap(gap => [gap + words.join(separator), words.join(separator) + gap])
  return [...new Set(separators.flatMap(join))]
}

async function askHadoop(kind, lists, callers) {
  const [java, ...words] = javaCommand(
    'hadoop',
    join(ROOT, 'test/real/peers/java/AccessLists.java'),
  )
  const lines = lists.map(list => [kind, encodeURIComponent(list), ...callers].join(' '))
  const { stdout } = await execa(java, words, { input: lines.join('\n') })
  return stdout.split('\n').map((answers, at) => `${JSON.stringify(lists[at])} ${answers}`)
}

function askBaton(lists, callers, has) {
  const answer = async list => {
    const answers = await Promise.all(callers.map(caller => has(list, caller)))
    return `${JSON.stringify(list)} ${answers.map(Number).join('')}`
  }
  return Promise.all(lists.map(answer))
}

test('an access list names the same users as in Hadoop', async () => {
  const lists = [
    ['ann', 'ops'],
    ['joe', 'ann', 'ops'],
    ['*'],
    ['ann', '*'],
    ['ann ops', 'staff'],
  ].flatMap(words => spell(words))
  const overrides = USERS.map(user => user.replace(':', '=')).join(';')
  const conf = Configuration.fromEntries([
    ['hadoop.user.group.static.mapping.overrides', overrides],
  ])
  const groups = new UserGroups({ conf })
  const has = (list, caller) => new AccessList(list, groups).has(caller.split(':')[0])
  expect(await askBaton(lists, USERS, has)).toEqual(await askHadoop('users', lists, USERS))
})

test('a list of hosts names the same addresses as in Hadoop', async () => {
  // Other spellings would make Hadoop ask the DNS.
  const gaps = ['', ' ', '\t', '\r\n', '\n\t\t']
  const separators = [',', '\n', ' , ', ',\n\t', '\r\n    ', ',,']
  const lists = [
    ['10.0.0.1', '10.0.1.1/30'],
    ['::ffff:10.0.0.2', '10.0.0.1'],
    ['*'],
    ['*', '*'],
  ].flatMap(words => spell(words, gaps, separators))
  const has = (list, address) => new MachineList(list).has(address, undefined)
  expect(await askBaton(lists, ADDRESSES, has)).toEqual(await askHadoop('hosts', lists, ADDRESSES))
})
