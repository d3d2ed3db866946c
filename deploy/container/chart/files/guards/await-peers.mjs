/**
 * Delays the stop of a pod that a rollout has deleted, while another pod of its StatefulSet is down.
 * Kubernetes does not wait for a pod that an earlier rollout has stopped. This pod serves meanwhile.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { callApi, Forbidden } from './api.mjs'

const POD = process.env.POD_NAME
const SET = POD.replace(/-\d+$/, '')
/** In a NameNode's pod, the URL that tells whether the NameNode is active. */
const [ACTIVE_URL] = process.argv.slice(2)
/** Kubernetes gives times in whole seconds. After this pause, all deletions of one second are visible. */
const PAUSE_MS = 1000
const FIRST_ATTEMPTS = 3
/** A container that waits for any other reason has failed. */
const STARTING = ['ContainerCreating', 'PodInitializing']

const conditionOf = (pod, type) => pod.status.conditions?.find(each => each.type === type)?.status
const isReady = pod => conditionOf(pod, 'Ready') === 'True'
const isOutdated = (pod, set) =>
  pod.metadata.labels['controller-revision-hash'] !== set.status.updateRevision

function deletedMs({ metadata: { deletionTimestamp, deletionGracePeriodSeconds } }) {
  if (deletionTimestamp === undefined) return Infinity
  return Date.parse(deletionTimestamp) - 1000 * deletionGracePeriodSeconds
}

function isBroken(pod) {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status
  const hasFailed = ({ state }) => state.waiting && !STARTING.includes(state.waiting.reason)
  const containers = [...initContainerStatuses, ...containerStatuses]
  return conditionOf(pod, 'PodScheduled') === 'False' || containers.some(hasFailed)
}

/**
 * Of two pods that are being deleted, the earlier one stops, and the later one waits for it. Within one
 * second, the higher number counts as later, because a second rollout begins at the top again.
 */
function outlasts(peer, own) {
  // The other pod waits for as long as this one is not ready.
  if (!isReady(own)) return true
  if (deletedMs(peer) !== deletedMs(own)) return deletedMs(peer) > deletedMs(own)
  return peer.metadata.name > own.metadata.name
}

/** An active NameNode serves even if its pod is not ready, as without the coordination service. */
async function serves(own) {
  if (isReady(own) || ACTIVE_URL === undefined) return isReady(own)
  return fetch(ACTIVE_URL, { signal: AbortSignal.timeout(3000) }).then(
    response => response.ok,
    () => false,
  )
}

/** Returns undefined if the role is being stopped or uninstalled, or this pod is not being deleted. */
async function readRole() {
  const [namespace, set, own] = await Promise.all([
    callApi('GET', ''),
    callApi('GET', `statefulsets/${SET}`),
    callApi('GET', `pods/${POD}`),
  ])
  // Kubernetes deletes the pods of a namespace before its StatefulSets.
  if (namespace.metadata.deletionTimestamp) return undefined
  if (!set?.spec.replicas || set.metadata.deletionTimestamp) return undefined
  if (!own?.metadata.deletionTimestamp) return undefined
  const first = set.spec.ordinals?.start ?? 0
  const names = Array.from({ length: set.spec.replicas }, (_, at) => `${SET}-${first + at}`)
  return { set, own, names }
}

async function isInRollout() {
  const role = await readRole()
  if (role === undefined) return false
  const { set, own, names } = role
  const isChanging = set.metadata.generation !== set.status.observedGeneration
  return isChanging || isOutdated(own, set) || !names.includes(POD)
}

/** Returns the names of the pods for which this one must wait. */
async function findAwaited() {
  const role = await readRole()
  if (role === undefined || !(await serves(role.own))) return []
  const awaited = []
  for (const name of role.names.filter(each => each !== POD)) {
    const peer = await callApi('GET', `pods/${name}`)
    if (peer && isReady(peer) && outlasts(peer, role.own)) continue
    awaited.push(name)
    // The rollout waits for this pod, so it would never reach a pod that needs the new values.
    if (peer && deletedMs(peer) === Infinity && isBroken(peer) && isOutdated(peer, role.set)) {
      console.log(`deleting the broken pod ${name}, so that it gets the new values`)
      await callApi('DELETE', `pods/${name}`, { preconditions: { uid: peer.metadata.uid } })
    }
  }
  return awaited
}

/** Returns undefined if the API server does not answer in so many attempts, or refuses the account. */
async function attempt(ask, attempts) {
  for (let left = attempts; left > 0; left--) {
    try {
      return await ask()
    } catch (error) {
      console.log(`cannot check the other pods of ${SET}: ${error.message}`)
      if (error instanceof Forbidden) break
      await sleep(PAUSE_MS)
    }
  }
  return undefined
}

if (await attempt(isInRollout, FIRST_ATTEMPTS)) {
  let logged = ''
  for (;;) {
    await sleep(PAUSE_MS)
    const awaited = (await attempt(findAwaited, Infinity))?.join(' and ')
    if (!awaited) break
    if (awaited !== logged) console.log(`this pod keeps running while it waits for ${awaited}`)
    logged = awaited
  }
}
