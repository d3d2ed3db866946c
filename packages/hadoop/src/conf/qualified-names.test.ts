import { expect, test } from 'vitest'
import { Configuration } from './configuration.ts'
import { readSearchDomains } from './qualified-names.ts'

test('LOCALDOMAIN replaces the search list of /etc/resolv.conf', async () => {
  const conf = Configuration.fromEntries([['hadoop.security.token.service.use_ip', 'false']])
  conf.environment = name => ({ LOCALDOMAIN: 'east.test west.test.' })[name]
  const disk = { stat: async () => undefined }
  expect(await readSearchDomains(conf, disk)).toEqual(['east.test', 'west.test'])
})
