import { expect, test } from 'vitest'
import { Federation, IDS } from '../../test/simulated-federation.ts'
import { runAt } from '../../test/simulated-site.ts'

test('the view leaves out a second name of the same NameNodes', async () => {
  const site = await new Federation(1, ['sales', 'logs']).boot()
  const entries = [
    ...site.entries,
    ['dfs.nameservices', 'former,sales,logs'],
    ['dfs.nameservice.id', 'sales'],
    ['dfs.ha.namenodes.former', IDS.join()],
    ...site.entries
      .filter(([key]) => key.includes('-address.sales.'))
      .map(([key, value]) => [key.replace('sales', 'former'), value]),
  ]
  const options = entries.flatMap(([key, value]) => ['-D', `${key}=${value}`])
  const args = [...options, 'adopt', '--probe', 'zkfc']
  const { stdout } = await runAt(site, site.hostOf('sales', 'nn2'), args, { stdin: ['view'] })
  const { nameservices } = JSON.parse(stdout.replace('ready', ''))
  expect(nameservices.map(({ nameservice }) => nameservice)).toEqual(['sales', 'logs'])
})
