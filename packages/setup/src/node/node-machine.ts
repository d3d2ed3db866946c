import { randomUUID } from 'node:crypto'
import { existsSync, statSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import type { Runtime } from '@baton/runtime'
import type { Machine } from '../init/plan/machine.ts'
import { createNodeHost } from './node-host.ts'
import { createSshKey } from './ssh-key.ts'

const UNREADABLE = ['ENOENT', 'ENOTDIR', 'EISDIR', 'ELOOP', 'ESRCH', 'EACCES', 'EPERM']

export function createNodeMachine(runtime: Runtime): Machine {
  const modeOf = (path: string): number => statSync(path).mode & 0o777
  return {
    runtime,
    host: createNodeHost(),
    exists: existsSync,
    modeOf,
    readText,
    createSshKey,
    createId: randomUUID,
  }
}

function readText(path: string): Promise<string> {
  return readFile(path, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (UNREADABLE.includes(error.code ?? '')) return ''
    throw error
  })
}
