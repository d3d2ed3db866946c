import { expect, test } from 'vitest'
import { Contacts } from './contacts.ts'

test('a NameNode is silent from its first failed query until it answers', () => {
  const contacts = new Contacts()
  contacts.record('nn1', 'answer', 10)
  contacts.record('nn1', 'nothing', 20)
  contacts.record('nn1', 'refusal', 30)
  expect(contacts.silent).toEqual([{ namenodeId: 'nn1', sinceMs: 20 }])
  contacts.record('nn1', 'answer', 40)
  expect(contacts.silent).toEqual([])
})

test('the return of a host counts, and so does that of its NameNode', () => {
  const contacts = new Contacts()
  const results = ['answer', 'nothing', 'nothing', 'refusal', 'refusal', 'answer', 'answer']
  const back = { namenodeId: 'nn1', answeredMs: 0 }
  const returns = results.map((contact, now) => contacts.record('nn1', contact, now) ?? null)
  expect(returns).toEqual([null, null, null, back, null, back, null])
})
