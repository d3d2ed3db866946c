import { randomUUID } from 'node:crypto'
import { existsSync, statSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import type { Runtime } from '@baton/runtime'
import type { Host } from '../operations/host.ts'
import type { Machine } from '../init/plan/machine.ts'
import { createSshKey } from './ssh-key.ts'

const UNREADABLE = ['ENOENT', 'ENOTDIR', 'EISDIR', 'ELOOP', 'ESRCH', 'EACCES', 'EPERM']

export function createNodeMachine(runtime: Runtime, host: Host): Machine {
  const modeOf = (path: string): number => statSync(path).mode & 0o777
  return {
    runtime,
    host,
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
