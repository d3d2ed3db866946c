import { readFileSync } from 'node:fs'
import { mustRun } from '../support/child.ts'
import { PATH, unpackDebian } from './debian.ts'

/** Maps Node's name of a processor architecture to Docker's name for it. */
const ARCHITECTURES: Readonly<Record<string, string>> = { x64: 'amd64', arm64: 'arm64' }

/**
 * Builds an image from a Dockerfile without Docker, by running its steps in a Debian root file
 * system that debootstrap has created. It supports only the instructions that the shipped
 * Dockerfile uses, and throws for others.
 */
export class Image {
  readonly root: string
  readonly entryPoint: readonly string[]
  readonly defaultArguments: readonly string[]
  readonly user: string
  /** The health check, as a shell command. */
  readonly healthCheck: string

  private constructor(root: string, steps: ReadonlyMap<string, string>) {
    const one = (name: string): string => steps.get(name) ?? ''
    this.root = root
    this.entryPoint = JSON.parse(one('ENTRYPOINT')) as string[]
    this.defaultArguments = JSON.parse(one('CMD')) as string[]
    this.user = one('USER')
    this.healthCheck = one('HEALTHCHECK').replace(/^.*?\bCMD /, '')
  }

  /** Builds the Dockerfile `file`. `context` is the folder that `docker build` would be given. */
  static async build(file: string, context: string, root: string): Promise<Image> {
    const steps = instructionsOf(readFileSync(file, 'utf8'))
    const [first, ...rest] = steps
    if (first?.join(' ') !== 'FROM debian:bookworm-slim') throw new Error(`FROM ${first?.[1]}?`)
    await unpackDebian(root)
    // The variables that Docker itself would set come last in this list, so that they override the
    // defaults of the Dockerfile's ARG lines.
    const variables = [`TARGETARCH=${ARCHITECTURES[process.arch]}`]
    for (const [name, text] of rest) {
      if (name === 'ARG') variables.unshift(text.includes('=') ? text : `${text}=`)
      else if (name === 'COPY') await copyStep(text, { context, root, variables })
      else if (name === 'RUN') await runStep(text, { context, root, variables })
      else if (!KEPT.has(name)) throw new Error(`${name} ${text}?`)
    }
    return new Image(root, new Map(rest))
  }
}

/** The Dockerfile instructions that only set metadata, and do not change the image's files. */
const KEPT = new Set(['USER', 'VOLUME', 'EXPOSE', 'HEALTHCHECK', 'ENTRYPOINT', 'CMD'])

function instructionsOf(text: string): [name: string, text: string][] {
  const lines = text.replace(/^\s*#.*\n/gm, '').replace(/\\\n\s*/g, '')
  return lines
    .split('\n')
    .filter(line => line.trim() !== '')
    .map(line => [line.replace(/ .*/, ''), line.replace(/^\S+ +/, '')])
}

interface Builder {
  readonly context: string
  readonly root: string
  readonly variables: readonly string[]
}

/** Runs a COPY step of the Dockerfile, whose target must be a folder. */
async function copyStep(step: string, { context, root, variables }: Builder): Promise<void> {
  const [source, target] = step.split(' ')
  const script = `cd "$0"; mkdir -p "$1"; cp ${source} "$1"`
  await mustRun(['env', ...variables, 'sh', '-ec', script, context, `${root}${target}`])
}

/**
 * Runs a RUN step of the Dockerfile. As in `docker build`, the step can use this machine's network.
 */
async function runStep(step: string, { root, variables }: Builder): Promise<void> {
  const script = `mount -t proc proc "$0/proc"
    cp /etc/resolv.conf "$0/etc/"
    chroot "$0" /usr/bin/env -i PATH=${PATH} ${variables.join(' ')} sh -c "$1"`
  await mustRun(['unshare', '-m', 'sh', '-ec', script, root, step])
}
