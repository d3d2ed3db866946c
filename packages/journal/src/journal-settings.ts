/** The JournalNode keys that only Baton has. Hadoop's keys are defined in `@baton/hadoop`. */
import { lenientFlag, row } from '@baton/runtime/settings'

export const TRUSTS_USER_NAME = row('baton.journalnode.http.trust-user-name', lenientFlag, false, {
  reason:
    'The web port accepts `?user.name=` from every host without a Kerberos ticket, which exposes the master keys of delegation tokens. If this key is not set, [that depends on the keytab](security.md#simple-authentication-on-a-journalnode)',
})
