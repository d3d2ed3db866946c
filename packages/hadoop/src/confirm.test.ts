import { expect, test } from 'vitest'
import { confirm } from './confirm.ts'

async function ask(input: readonly string[]): Promise<readonly [boolean, string]> {
  let shown = ''
  const lines = [...input]
  const stderr = (text: string): void => {
    shown += text
  }
  return [await confirm({ stderr, readLine: async () => lines.shift() }, 'Sure?'), shown]
}

test.each([
  ['y', true],
  ['YES', true],
  [' n ', false],
  ['No', false],
])('a confirmation prompt accepts "%s" as an answer', async (line, expected) => {
  expect(await ask([line])).toEqual([expected, 'Sure? (Y or N) '])
})

test('a confirmation prompt asks again after invalid input', async () => {
  expect(await ask(['x', '', 'y'])).toEqual([
    true,
    'Sure? (Y or N) Invalid input: x\nSure? (Y or N) Invalid input: \nSure? (Y or N) ',
  ])
})

test.each(['constructor', '__proto__', 'yes please'])(
  'a confirmation prompt does not take "%s" as yes',
  async line => {
    expect((await ask([line, 'n']))[0]).toBe(false)
  },
)

test('a confirmation prompt treats a closed standard input as no', async () => {
  expect((await ask([]))[0]).toBe(false)
  expect((await ask(['maybe']))[0]).toBe(false)
})
