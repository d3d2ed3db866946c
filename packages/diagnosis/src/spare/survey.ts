/** What all questions of one survey share. */
import type { Configuration, WebAccess } from '@baton/hadoop'
import type { Viewpoint } from '../status/shared-hosts.ts'

export interface Survey extends Viewpoint {
  readonly conf: Configuration
  readonly web: WebAccess
}
