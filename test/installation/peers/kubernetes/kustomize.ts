/** Installs release 0.12.0, the last one with manifests for kustomize, and moves it to the chart. */
import { appendFileSync, cpSync, mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { mustRun } from '../../../support/child.ts'
import { ROOT } from '../../../support/paths.ts'
import { KUSTOMIZE_COMMIT as COMMIT } from '../../chart.ts'
import { debOfCommit } from '../../systemd/packages.ts'
import { CLIENT_NAMESPACE } from './client.ts'
import { CONTROL } from './cluster.ts'
import { pushBaton } from './images.ts'
import type { Installation } from './installation.ts'
import type { Realm } from './kerberos.ts'
import type { Testbed } from './testbed.ts'

/** An operator's change of the controller's container. */
const OWN_PATCH = `patches:
  - target: { kind: StatefulSet, name: namenode }
    patch: |
      - { op: add, path: /spec/template/spec/initContainers/0/env/-, value: { name: OWN, value: a } }
`

/** The steps that the manifests of that release describe for Kerberos. */
const ENABLE_KERBEROS = `sed -i 's|# \\(- components/kerberos\\)|\\1|' kustomization.yaml
  sed -i 's/kdc.example.com/${CONTROL}/' components/kerberos/krb5.conf
  sed -i '/<!-- With Kerberos/d; /^  -->$/d' client/*-site.xml
  cp components/kerberos/krb5.conf client
  sed -i 's/hdfs-site.xml]/hdfs-site.xml, krb5.conf]/' client/kustomization.yaml`

export async function installWithKustomize(
  testbed: Testbed,
  hdfs: Installation,
  realm?: Realm,
): Promise<void> {
  const { cluster } = testbed
  const older = mkdtempSync(join(testbed.scratch, 'older-'))
  const manifests = join(older, 'deploy/container/kubernetes')
  const tag = `commit-${COMMIT}`
  const script = `git -C "$0" archive ${COMMIT} deploy | tar -xC ${older}; cd ${manifests}
    sed -i 's/newTag: 0.12.0/newTag: ${tag}/; s|# \\(- components/datanodes\\)|\\1|' kustomization.yaml
    sed -i 's/[.]hdfs[.]svc/.${hdfs.namespace}.svc/' client/hdfs-site.xml`
  await mustRun(['sh', '-ec', script, ROOT])
  appendFileSync(join(manifests, 'kustomization.yaml'), OWN_PATCH)
  if (realm !== undefined) {
    await mustRun(['sh', '-ec', `cd ${manifests}; ${ENABLE_KERBEROS}`])
    await realm.admit(hdfs, '', join(manifests, 'components/kerberos/create-keytabs.sh'))
    hdfs.set({ kerberos: { protection: 'authentication' } })
  }

  const packages = join(older, 'packages')
  cpSync(await debOfCommit(COMMIT), join(packages, 'baton-ha_previous_amd64.deb'))
  await pushBaton(cluster, {
    dockerfile: join(older, 'deploy/container/Dockerfile'),
    packages,
    tag,
  })
  await hdfs.kubectl('apply', '--kustomize', manifests)
  await hdfs.kubectl('rollout', 'status', 'statefulset', '--timeout=15m')
  const settings = join(manifests, 'client')
  await cluster.kubectl(['apply', '--kustomize', settings, '--namespace', CLIENT_NAMESPACE])
}

/** Follows the release notes, up to the step that restarts the DataNodes. */
export async function moveToChart(hdfs: Installation): Promise<void> {
  const sets = ['baton-server', 'baton-journalnode', 'namenode', 'datanode']
  await hdfs.kubectl('delete', 'statefulset', ...sets, '--cascade=orphan')
  const values = { namenode: { env: { OWN: 'a' } }, datanode: { holdRollout: true } }
  await hdfs.upgrade(values, '--take-ownership', '--force-conflicts')
}
