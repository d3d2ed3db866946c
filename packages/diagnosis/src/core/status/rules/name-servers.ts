import { durationText, maxOf } from '@baton/runtime'
import { about } from '../../subjects.ts'
import { defineRule } from './rule.ts'

const REMEDY =
  'repair the name server, or put one that works first in /etc/resolv.conf on every host.' +
  ' Entries in /etc/hosts for the hosts of the cluster also help'

export const NAME_SERVER_RULE = defineRule({
  name: 'slow-lookups',
  severity: 'warning',
  check: { severity: 'warning', file: '/etc/resolv.conf' },
  stopsSwitchover: false,
  find: ({ slowLookups = [] }) => {
    const failed = slowLookups.filter(({ hasFailed }) => hasFailed)
    const [first, ...more] = failed.length > 0 ? failed : slowLookups
    if (first === undefined) return []
    const names = more.length === 0 ? first.name : `${first.name} and ${more.length} more`
    const longest = durationText(maxOf(slowLookups.map(({ tookMs }) => tookMs)))
    const why =
      failed.length > 0
        ? `no name server answers the lookup of ${names} on this host`
        : `the lookup of ${names} takes ${longest} or longer on this host, as it does if the first name server is down.` +
          " Baton's daemons use the addresses that they know, but a NameNode waits for several lookups when it becomes active"
    return [{ ...about('nameServers'), why, remedy: REMEDY }]
  },
})
