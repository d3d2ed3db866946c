/*
 * Fills one of the caches that the tests would otherwise fill on first use. That work leaves
 * processors idle, so `.ci/run` does it beside its earlier steps.
 */
import { helmProgram } from '../../installation/helm.ts'
import { hadoopDebian } from '../../installation/systemd/hadoop-hosts.ts'
import { singleHostDebian } from '../../installation/systemd/host.ts'
import { fetchPeers } from '../java.ts'

const CACHES = {
  java: fetchPeers,
  helm: helmProgram,
  debian: () => singleHostDebian().then(hadoopDebian),
}

await CACHES[process.argv[2]]()
