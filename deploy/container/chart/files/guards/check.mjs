/**
 * Runs before each installation, upgrade and rollback. It refuses a harmful change, and does what must
 * precede the others: it decommissions the DataNodes that leave, and restores a backup. Both run in
 * Jobs of their own, which go on if Helm ends. A repeated run continues where this one has ended.
 */
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { callApi, Forbidden } from './api.mjs'
import { findRefusals, isRestoreDue } from './refusals.mjs'
import { readRunning } from './running.mjs'

const POLL_MS = 3000
const wanted = JSON.parse(readFileSync(new URL('wanted.json', import.meta.url), 'utf8'))
const { prefix, labels } = wanted

function fail(message) {
  console.error(message)
  process.exit(1)
}

async function writeConfigMap(name, data) {
  const configMap = { metadata: { name: prefix + name, labels }, data }
  const replaced = await callApi('PUT', `configmaps/${prefix}${name}`, configMap)
  if (replaced === undefined) await callApi('POST', 'configmaps', configMap)
}

const deleteJob = name =>
  callApi('DELETE', `jobs/${prefix}${name}`, { propagationPolicy: 'Background' })

/** Replaces the Job of that name. With an owner, an uninstallation deletes it. */
async function startJob(name, spec, owner) {
  await deleteJob(name)
  const ownerReferences = owner && [
    { apiVersion: 'apps/v1', kind: 'StatefulSet', name: owner.name, uid: owner.uid },
  ]
  return callApi('POST', 'jobs', {
    metadata: { name: prefix + name, labels, ownerReferences },
    spec,
  })
}

async function awaitJob({ metadata: { name, uid } }) {
  console.log(`Waiting for the Job ${name}. To follow it, run: kubectl logs --follow job/${name}`)
  for (;;) {
    await sleep(POLL_MS)
    const job = await callApi('GET', `jobs/${name}`).catch(error => {
      if (error instanceof Forbidden)
        fail('Helm has ended, or another change has replaced this one.')
      console.log(error.message)
      return { metadata: { uid }, status: {} }
    })
    if (job?.metadata.uid !== uid) fail(`The Job ${name} was deleted, so this change is given up.`)
    if (job.status.succeeded) return
    if (job.status.conditions?.some(({ type }) => type === 'Failed')) {
      fail(`The Job ${name} has failed. For the reason, run: kubectl logs job/${name}`)
    }
  }
}

/** The names stay in the exclude file until these DataNodes return. */
async function excludeDataNodes({ dataNodes: before, roles }) {
  const { name, replicas } = wanted.roles.datanode
  const hostsBelow = end =>
    Array.from({ length: end - replicas }, (_, at) => `${name}-${replicas + at}.${name}`)
  const most = Math.max(replicas, before.count, before.most)
  const [hosts, leaving] = [hostsBelow(most).join('\n'), hostsBelow(before.count)]
  const write = needed =>
    writeConfigMap('leaving-datanodes', { hosts, most: String(most), needed: String(needed) })
  const owner = roles.namenode.set?.metadata

  if (leaving.length > 0) {
    const template = structuredClone(wanted.decommissionPod)
    template.spec.containers[0].env.push({ name: 'LEAVING', value: leaving.join(' ') })
    await deleteJob('baton-refresh')
    const job = await startJob('baton-decommission', { template }, owner)
    await write(before.count)
    await awaitJob(job)
  }
  // This also ends a removal that is given up.
  await deleteJob('baton-decommission')
  // NameNodes that are stopped read the file when they start.
  const areRunning = !roles.namenode.isStopped && !wanted.stop.includes('namenode')
  if (areRunning && (leaving.length > 0 || hosts !== before.hosts.join('\n'))) {
    // A NameNode excludes addresses, which other pods will get. This Job ends that when the removed
    // DataNodes count as dead, and puts those that return back in service.
    const limits = { activeDeadlineSeconds: 7200, ttlSecondsAfterFinished: 3600 }
    await startJob('baton-refresh', { ...limits, template: wanted.decommissionPod }, owner)
  }
  await write(replicas)
}

async function restore(running) {
  const isDue = isRestoreDue(wanted, running)
  if (isDue || wanted.restore === '') await callApi('DELETE', `configmaps/${prefix}baton-restored`)
  if (!isDue) return
  const claim = await callApi('GET', `persistentvolumeclaims/${wanted.restoreClaim.metadata.name}`)
  if (claim === undefined) await callApi('POST', 'persistentvolumeclaims', wanted.restoreClaim)
  await awaitJob(await startJob('baton-restore', { backoffLimit: 0, template: wanted.restorePod }))
  await writeConfigMap('baton-restored', { backup: wanted.restore })
  await deleteJob('baton-restore')
}

const running = await readRunning(wanted)
const refusals = findRefusals(wanted, running)
if (refusals.length > 0) fail(`The change is refused. ${refusals.join(' ')}`)
await excludeDataNodes(running)
await restore(running)
