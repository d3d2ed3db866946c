import { join } from 'node:path'
import { Child, until } from '../../../support/child.ts'
import { classesOf } from '../../../support/java.ts'
import type { Cluster } from './cluster.ts'
import { NAMESPACE, PATIENCE } from './installation.ts'

export const CLIENT_NAMESPACE = 'applications'

interface Calls {
  readonly errors: number
  /** The longest time between two successes. */
  readonly pauseMs: number
}

export interface Report {
  readonly acknowledged: number
  readonly lost: number
  readonly hdfs: Calls
  readonly coordination: Calls
}

const LOGIN_VARIABLES = [
  { name: 'JAVA_TOOL_OPTIONS', value: '-Djava.security.krb5.conf=/etc/hdfs-client/krb5.conf' },
  { name: 'KRB5KEYTAB', value: '/etc/login/keytab' },
  { name: 'KRB5PRINCIPAL', value: 'hadoop' },
]

/** The pod is on the control host, where no drain and no failure of a node reaches it. */
const clientPod = (hasLogin: boolean) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'client', namespace: CLIENT_NAMESPACE },
  spec: {
    nodeName: 'control',
    terminationGracePeriodSeconds: 1,
    containers: [
      {
        name: 'client',
        image: 'apache/hadoop:3.4.3',
        command: ['sleep', 'infinity'],
        env: [
          { name: 'HADOOP_CONF_DIR', value: '/etc/hdfs-client' },
          { name: 'HADOOP_CLASSPATH', value: '/classes' },
          ...(hasLogin ? LOGIN_VARIABLES : []),
        ],
        volumeMounts: [
          { name: 'login', mountPath: '/etc/login' },
          { name: 'hdfs-client', mountPath: '/etc/hdfs-client' },
          { name: 'classes', mountPath: '/classes' },
        ],
      },
    ],
    volumes: [
      { name: 'login', secret: { secretName: 'login', optional: true } },
      { name: 'hdfs-client', configMap: { name: 'hdfs-client' } },
      { name: 'classes', hostPath: { path: '/var/tmp/classes' } },
    ],
  },
})

/** Runs `KubernetesClient.java` in a pod of another namespace, with the shipped ConfigMap. */
export class Client {
  readonly #child: Child

  private constructor(child: Child) {
    this.#child = child
  }

  /** `login` is a folder with a keytab. The pod has its files in /etc/login. */
  static async start(cluster: Cluster, login?: string): Promise<Client> {
    const here = ['--namespace', CLIENT_NAMESPACE]
    await cluster.control.run(`cp -rT ${classesOf('KubernetesClient')} /var/tmp/classes
      chmod -R a+rX /var/tmp/classes`)
    if (login !== undefined) {
      await cluster.kubectl([
        'create',
        'secret',
        'generic',
        'login',
        `--from-file=${login}`,
        ...here,
      ])
    }
    await cluster.kubectl(['wait', '--for=create', 'serviceaccount/default', ...here])
    await cluster.apply(clientPod(login !== undefined))
    await cluster.kubectl(['wait', '--for=condition=Ready', 'pod/client', '--timeout=5m', ...here])
    const quorum = [1, 2, 3].map(id => `baton-server-${id}.${NAMESPACE}.svc:2181`).join()
    const program = ['hdfs', 'KubernetesClient', quorum]
    const command = cluster.control.command([
      'kubectl',
      'exec',
      '-i',
      'client',
      ...here,
      '--',
      ...program,
    ])
    const logFile = join(cluster.folder, `client-${Date.now()}.log`)
    const client = new Client(new Child({ name: 'client', command, logFile, stdin: 'pipe' }))
    await client.check()
    return client
  }

  /** The end of the client's log, which has its errors. */
  get log(): string {
    return this.#child.log.slice(-5000)
  }

  async untilWrites(): Promise<void> {
    await this.#ask('wait')
  }

  /**
   * Makes the client continue in a new file. An open file never returns to the address of a DataNode
   * that has failed it, so with three DataNodes it would not survive the next failure.
   */
  async rollLog(): Promise<void> {
    await this.#ask('roll')
  }

  async check(): Promise<Report> {
    return JSON.parse(await this.#ask('check')) as Report
  }

  #ask(question: string): Promise<string> {
    const answers = () => this.#child.log.match(/^\{.*\}$/gm) ?? []
    const { length } = answers()
    this.#child.type(question)
    const options = { ...PATIENCE, everyMs: 500, watch: [this.#child] }
    return until(`the client answers "${question}"`, () => answers()[length], options)
  }
}
