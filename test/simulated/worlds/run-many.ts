import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import { execaSync } from 'execa'
import { bundle } from './bundle.ts'

/**
 * Runs simulations and model checks (the tasks of run-task.ts) in worker threads. A task has the
 * same result in every thread. `patches` are source changes that insert known bugs; they are
 * applied first. The run stops early if `onResult` returns true.
 */
export async function runMany(tasks, options = {}) {
  const { patches, onResult = () => false } = options
  const threads = options.threads ?? availableParallelism()
  const file = await bundle(new URL('worker.ts', import.meta.url), patches)
  const results = []
  const workers = []
  let next = 0
  const runThread = () =>
    new Promise((resolve, reject) => {
      const worker = new Worker(file.path, { execArgv: [] })
      workers.push(worker)
      const go = () => {
        if (next < tasks.length) worker.postMessage(tasks[next++])
        else void worker.terminate()
      }
      worker.on('message', result => {
        results.push(result)
        if (onResult(result, results.length) !== true) return go()
        next = tasks.length
        for (const one of workers) void one.terminate()
      })
      worker.on('error', reject)
      worker.on('exit', resolve)
      go()
    })
  try {
    await Promise.all(Array.from({ length: Math.min(threads, tasks.length) }, runThread))
  } finally {
    for (const one of workers) void one.terminate()
    await file.remove()
  }
  return results
}

/**
 * Formats the report of a failed task. It has the task's random parameters, its last events, and
 * the command that repeats the task.
 */
export function report({ task, sampled, failure }) {
  const { world, ...what } = task
  const given = Object.entries(what).filter(([, value]) => value !== undefined)
  const args = given.map(([name, value]) => {
    return `--${name} ${typeof value === 'object' ? `'${JSON.stringify(value)}'` : value}`
  })
  return [
    `${world}, at commit ${commit()}: ${JSON.stringify(sampled ?? {})}`,
    failure,
    `to repeat it: npm run sim -- --world ${world} ${args.join(' ')}`,
  ].join('\n')
}

function commit() {
  return execaSync('git', ['rev-parse', 'HEAD'], { reject: false }).stdout || 'unknown'
}

export function seedsFrom(base, count) {
  return Array.from({ length: count }, (_, at) => String(base + at))
}
