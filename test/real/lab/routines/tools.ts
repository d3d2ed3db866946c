import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { until } from '../../../support/child.ts'
import type { Child } from '../../../support/child.ts'
import type { Cluster } from '../cluster.ts'
import { CLIENT_HOST } from '../hosts.ts'

export interface Answer {
  readonly exitCode: number
  readonly text: string
}

/** Runs Hadoop's commands, one at a time. Their output goes to `operator.log`. */
export class Tools {
  readonly #cluster: Cluster
  readonly #jvm: Child
  #count = 0

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    this.#jvm = cluster.startJava('Tools', 'tools', CLIENT_HOST, [])
  }

  /** Runs `hdfs LINE` on a client's host. `Tools.java` lists the tools. */
  async run(line: string): Promise<Answer> {
    const pattern = new RegExp(`^answer ${++this.#count} (\\S+) (\\S*) \\.$`, 'm')
    this.#jvm.type(`${this.#count} ${line}`)
    const [, exitCode, output] = await until(line, () => pattern.exec(this.#jvm.log) ?? false, {
      everyMs: 100,
      watch: [this.#jvm],
    })
    const text = Buffer.from(output, 'base64').toString()
    return this.#logged(line, { exitCode: Number(exitCode), text })
  }

  /** Runs `hdfs namenode` or `hdfs zkfc` in a JVM of its own, on the host of a NameNode. */
  async runOn(host: number, [tool, ...args]: readonly string[]): Promise<Answer> {
    const answer = await this.#cluster.hadoop(host, tool === 'zkfc' ? 'zkfc' : 'nn', args)
    return this.#logged(`${tool} ${args.join(' ')}`, answer)
  }

  note(text: string): void {
    appendFileSync(
      join(this.#cluster.logs, 'operator.log'),
      `${new Date().toISOString()} ${text}\n`,
    )
  }

  #logged(line: string, answer: Answer): Answer {
    this.note(`"${line}" ended with ${answer.exitCode}\n${answer.text}`.trimEnd())
    return answer
  }
}

/** Returns the end of a failed command's output, or undefined if the command has succeeded. */
export const problemOf = ({ exitCode, text }: Answer): string | undefined =>
  exitCode === 0 ? undefined : `exit code ${exitCode}: ${text.trim().slice(-300)}`
