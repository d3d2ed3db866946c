import { expect, test } from 'vitest'
import { configuration } from '../../test/fencing/fake-exec.ts'
import { shellEnvironment } from './shell-environment.ts'

test('a variable is omitted only if Linux would refuse it', () => {
  const conf = configuration({ fits: 'x'.repeat(131_066), long: 'ä'.repeat(65_534) })
  const environment = shellEnvironment({ inherited: {}, conf, passSecrets: false }, {})
  expect(['fits' in environment, 'long' in environment]).toEqual([true, false])
})
