import { expect, test } from 'vitest'
import { GssError } from './gssapi.ts'
import { PrincipalChoice } from './principal-choice.ts'

test.each([
  ['zk/h@LIKELY', true],
  ['zk/h@OTHER', false],
])(
  'if the KDC of %s is silent and the other refuses, callers wait: %s',
  async (silent, isKdcSilent) => {
    const choice = new PrincipalChoice(['zk/h@LIKELY', 'zk/h@OTHER'], () => 0)
    const attempt = choice.attempt(name =>
      Promise.reject(new GssError(name, false, name === silent)),
    )
    await expect(attempt).rejects.toMatchObject({ isKdcSilent })
  },
)
