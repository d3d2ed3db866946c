/** Makes the commands in a finding act on the nameservice of its subjects. */
import { commandCompleter, completeFields, type Configuration } from '@baton/hadoop'
import type { Found } from './findings.ts'
import { listNameservices } from './subjects.ts'

/** `asked` is the nameservice that the caller has named. It counts only for a finding without one. */
export function completeAdvice<F extends Found>(conf: Configuration, found: F, asked?: string): F {
  const [nameservice = asked, another] = listNameservices(found)
  const complete = commandCompleter(conf, another === undefined ? nameservice : undefined)
  const facts = found.facts?.map(fact => completeFields(complete, fact, ['text']))
  return { ...completeFields(complete, found, ['why', 'remedy', 'never']), ...(facts && { facts }) }
}
