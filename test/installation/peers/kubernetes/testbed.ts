import { cpSync } from 'node:fs'
import { join } from 'node:path'
import type { Teardown } from '../../../support/child.ts'
import { ROOT, temporaryDirectory } from '../../../support/paths.ts'
import { buildDeb } from '../../systemd/packages.ts'
import { CLIENT_NAMESPACE } from './client.ts'
import { Cluster, REGISTRY } from './cluster.ts'
import { pushBaton, pushStandIns } from './images.ts'
import { Installation, NAMESPACE } from './installation.ts'

/** The cluster of one test file, with the image of this checkout in its registry. */
export class Testbed {
  readonly cluster: Cluster
  readonly scratch: string
  /** Each run has its own tag, because a node does not pull a tag that it already has. */
  readonly tag = `run-${Date.now()}`

  private constructor(cluster: Cluster, scratch: string) {
    this.cluster = cluster
    this.scratch = scratch
  }

  /** Starts a cluster, unless BATON_KUBERNETES names the folder of a running one. */
  static async start(teardown: Teardown): Promise<Testbed> {
    const { path: scratch, remove } = temporaryDirectory('kubernetes')
    teardown.add(remove)
    const running = process.env['BATON_KUBERNETES']
    const cluster = await Cluster.in(running ?? join(scratch, 'cluster'))
    if (running === undefined) {
      teardown.add(() => cluster.stop())
      await cluster.start(() => pushStandIns(cluster))
    }
    const testbed = new Testbed(cluster, scratch)
    const packages = join(scratch, 'packages')
    cpSync(await buildDeb(join(scratch, 'built')), join(packages, 'baton-ha_this_amd64.deb'))
    const dockerfile = join(ROOT, 'deploy/container/Dockerfile')
    await pushBaton(cluster, { dockerfile, packages, tag: testbed.tag })
    return testbed
  }

  get image(): string {
    return `${REGISTRY}/baton-ha:${this.tag}`
  }

  /** Kubernetes would look for the namespace's pods again only after half of their grace period. */
  async deleteNamespace(name: string): Promise<void> {
    const remove = (...words: string[]) => this.cluster.kubectl(['delete', ...words])
    await remove('statefulsets,deployments,cronjobs,jobs', '--all', `--namespace=${name}`)
    await remove('pods', '--all', '--now', `--namespace=${name}`)
    await remove('namespace', name, '--ignore-not-found')
  }

  /**
   * Returns an installation of this checkout's image that has not begun yet. Its namespace is empty,
   * and refuses pods below the level `restricted`.
   */
  async prepare(namespace = NAMESPACE): Promise<Installation> {
    const isFirst = namespace === NAMESPACE
    const namespaces = isFirst ? [namespace, CLIENT_NAMESPACE] : [namespace]
    for (const name of namespaces) await this.deleteNamespace(name)
    for (const name of namespaces) await this.cluster.kubectl(['create', 'namespace', name])
    const hdfs = new Installation(this.cluster, namespace, {
      images: { baton: this.image },
      client: { namespaces },
    })
    const level = 'pod-security.kubernetes.io/enforce=restricted'
    await hdfs.kubectl('label', 'namespace', namespace, level)
    return hdfs
  }
}
