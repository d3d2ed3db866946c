/** The client agent's DaemonSet, and an application that does not know of it. */
import { join } from 'node:path'
import { ROOT } from '../../../support/paths.ts'
import { CLIENT_NAMESPACE } from './client.ts'
import type { Testbed } from './testbed.ts'

const CHART = join(ROOT, 'deploy/container/client-agent-chart')
const AGENT_NAMESPACE = 'baton-agent'

/** Meets the level `restricted`. */
const applicationPod = (name: string, nodeName: string) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: CLIENT_NAMESPACE },
  spec: {
    nodeName,
    terminationGracePeriodSeconds: 1,
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 1000,
      seccompProfile: { type: 'RuntimeDefault' },
    },
    containers: [
      {
        name: 'application',
        image: 'apache/hadoop:3.4.3',
        command: ['sleep', 'infinity'],
        env: [{ name: 'HADOOP_CONF_DIR', value: '/etc/hdfs-client' }],
        securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
        volumeMounts: [{ name: 'hdfs-client', mountPath: '/etc/hdfs-client' }],
      },
    ],
    volumes: [{ name: 'hdfs-client', configMap: { name: 'hdfs-client' } }],
  },
})

/**
 * Starts the application's pod, by default on the control host, where no failure of a node reaches
 * it. Returns a function that runs a shell script in the pod.
 */
export async function startApplication(
  { cluster }: Testbed,
  name = 'application',
  node = 'control',
): Promise<(script: string) => Promise<string>> {
  const kubectl = (...args: string[]) => cluster.kubectl(['--namespace', CLIENT_NAMESPACE, ...args])
  await cluster.apply(applicationPod(name, node))
  await kubectl('wait', '--for=condition=Ready', `pod/${name}`, '--timeout=5m')
  return script => kubectl('exec', name, '--', 'sh', '-ec', script)
}

/** Installs the agent's chart as the manual says. Returns a function that removes it. */
export async function installAgent(
  { cluster, image }: Testbed,
  values: object = {},
): Promise<() => Promise<unknown>> {
  await cluster.kubectl(['create', 'namespace', AGENT_NAMESPACE])
  const options = [`--namespace=${AGENT_NAMESPACE}`, '--wait', `--set=images.baton=${image}`]
  const command = ['install', 'baton-client-agent', CHART, '--values=-', ...options]
  await cluster.helm(command, JSON.stringify(values))
  return () => cluster.kubectl(['delete', 'namespace', AGENT_NAMESPACE])
}
