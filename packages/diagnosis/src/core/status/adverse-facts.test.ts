import { commandCompleter, Configuration } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { completeFacts } from './adverse-facts.ts'

test("a controller's advice in a fact names the nameservice, and a script's output stays", () => {
  const complete = commandCompleter(Configuration.fromEntries([['dfs.nameservices', 'a,b']]), 'b')
  const facts = ['controller', 'output'].map(kind => ({ kind, text: 'Run baton status' }))
  const texts = completeFacts(complete, { facts }).facts.map(({ text }) => text)
  expect(texts).toEqual(['Run baton status -ns b', 'Run baton status'])
})
