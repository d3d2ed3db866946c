/**
 * The usual small site, with Hadoop's default timeouts. A fourth host can run the NameNode of a second
 * journal, which the site files of the others do not name.
 */
import { HAServiceProtocol } from '@baton/hadoop'
import { ReferenceNameNode } from '@baton/reference-namenode'
import { nameNodeOptions } from './daemons.ts'
import { nameserviceEntries, siteEntries, USUAL_LAYOUT } from './layout.ts'
import { Site } from './site.ts'

const LAYOUT = { ...USUAL_LAYOUT, entries: [] }
export const HOSTS = LAYOUT.journalNodes
export const SITE = siteEntries(LAYOUT)
export const SECOND = { host: 'h4', nameservice: 'second' }
export const SECOND_SITE = nameserviceEntries(SECOND.nameservice, {
  nameNodes: [SECOND.host, 'h5'],
  journalNodes: HOSTS,
})

export class ThreeHosts extends Site {
  /** Resolves with an idle cluster in which h1 is active. */
  static start(seed: number): Promise<ThreeHosts> {
    return new ThreeHosts(seed, LAYOUT).boot()
  }

  async addSecondJournal(): Promise<void> {
    const { host } = SECOND
    const entries = [...SECOND_SITE, ['dfs.ha.automatic-failover.enabled', 'false']]
    await this.run(host, runtime =>
      ReferenceNameNode.format(nameNodeOptions(host, runtime, entries)),
    )
    this.start(host, 'namenode', entries)
    const request = { source: 'user' }
    await this.until(() => this.call(host, HAServiceProtocol.transitionToActive, request))
    await this.until(() => this.write(host))
  }
}
