import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { problemOf } from './tools.ts'
import type { Tools } from './tools.ts'

interface File {
  readonly path: string
  readonly text: string
  readonly isOpen?: boolean
}

/** Writes files to HDFS, and remembers what HDFS has confirmed. Each method returns its problem. */
export class Files {
  readonly #tools: Tools
  readonly #source: string
  #confirmed: File[] = []
  #countAtUpgrade = 0
  #count = 0

  /** `directory` is a folder that the tools can read. */
  constructor(tools: Tools, directory: string) {
    this.#tools = tools
    this.#source = join(directory, 'source')
  }

  /** Writes a new file, of which every running DataNode gets a replica. */
  put(): Promise<string | undefined> {
    const file = this.#newFile()
    writeFileSync(this.#source, file.text)
    return this.#write(`dfs -D dfs.replication=3 -put -d ${this.#source} ${file.path}`, file)
  }

  open(): Promise<string | undefined> {
    const file = { ...this.#newFile(), isOpen: true }
    return this.#write(`open ${file.path} ${file.text}`, file)
  }

  /** Appends to the latest file. After a failure its content is unknown, so a new file replaces it. */
  async append(): Promise<string | undefined> {
    const { path, text } = this.#confirmed.pop()
    writeFileSync(this.#source, '+more')
    const line = `dfs -appendToFile ${this.#source} ${path}`
    const problem = await this.#write(line, { path, text: `${text}+more` })
    return problem && ((await this.put()) ?? problem)
  }

  /** The length of an open file is unknown after a restart of its DataNodes, until this has run. */
  async recoverLeases(): Promise<string | undefined> {
    for (const [at, file] of this.#confirmed.entries()) {
      if (!file.isOpen) continue
      const problem = problemOf(await this.#tools.run(`debug recoverLease -path ${file.path}`))
      if (problem !== undefined) return problem
      this.#confirmed[at] = { ...file, isOpen: false }
    }
    return undefined
  }

  /** Compares all closed files with what was written. */
  async read(): Promise<string | undefined> {
    const files = this.#confirmed.filter(({ isOpen }) => !isOpen)
    const { text } = await this.#tools.run(`dfs -cat ${files.map(({ path }) => path).join(' ')}`)
    const expected = files.map(file => file.text).join('')
    return text === expected ? undefined : `read "${text}" instead of "${expected}"`
  }

  noteUpgrade(): void {
    this.#countAtUpgrade = this.#confirmed.length
  }

  forgetSinceUpgrade(): void {
    this.#confirmed.length = this.#countAtUpgrade
  }

  forgetAll(): void {
    this.#confirmed = []
  }

  #newFile(): File {
    this.#count += 1
    return { path: `/file${this.#count}`, text: `<${this.#count}>` }
  }

  async #write(line: string, file: File): Promise<string | undefined> {
    const problem = problemOf(await this.#tools.run(line))
    if (problem === undefined) this.#confirmed.push(file)
    return problem
  }
}
