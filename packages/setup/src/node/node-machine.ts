import { randomUUID } from 'node:crypto'
import { existsSync, statSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import type { Runtime } from '@baton/runtime'
import type { Machine } from '../machine.ts'
import { createSshKey } from './ssh-key.ts'

const UNREADABLE = ['ENOENT', 'ENOTDIR', 'EISDIR', 'ELOOP', 'ESRCH', 'EACCES', 'EPERM']

export function createNodeMachine(runtime: Runtime): Machine {
  const modeOf = (path: string): number => statSync(path).mode & 0o777
  return {
    runtime,
    hostName: hostname(),
    exists: existsSync,
    modeOf,
    readText,
    createSshKey,
    createId: randomUUID,
  }
}

export function readText(path: string): Promise<string> {
  return readFile(path, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (UNREADABLE.includes(error.code ?? '')) return ''
    throw error
  })
}
