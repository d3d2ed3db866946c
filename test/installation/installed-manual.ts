import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { globSync } from 'tinyglobby'
import { expect } from 'vitest'

const PAGES =
  `README backup clients commands convert differences failover federation fencing install
  limits maintenance metrics migrate monitoring operation proxy rare-cases releases runbook security
  settings tutorial zookeeper`.split(/\s+/)
const SAMPLES = ['core-site.xml', 'haproxy.cfg', 'hdfs-site.xml', 'zoo-ensemble.cfg', 'zoo.cfg']

/**
 * Checks that the installation in `root` has the manual and the samples directly in `deploy`, where
 * messages and users expect them, and that the manual's links lead to installed files.
 */
export function expectInstalledManual(root: string): void {
  const files = globSync('*', { cwd: join(root, 'deploy') })
  expect(files).toEqual(expect.arrayContaining([...PAGES.map(name => `${name}.md`), ...SAMPLES]))

  const pages = globSync(['README.md', '{deploy,packages,test}/**/*.md'], { cwd: root })
  const broken = pages.flatMap(page =>
    [...readFileSync(join(root, page), 'utf8').matchAll(/\]\(([\w./-]+)[#)]/g)]
      .map(([, link]) => join(dirname(page), link))
      // The developers' pages also link to sources, which are not installed.
      .filter(target => page.startsWith('deploy/') || target.startsWith('deploy/'))
      .filter(target => !existsSync(join(root, target)))
      .map(target => `${page}: ${target}`),
  )
  expect(broken).toEqual([])
}
