import { parentPort } from 'node:worker_threads'
import { runTask } from './run-task.ts'

/*
 * A worker thread of `runMany`, which runs one task at a time. An exception here ends the whole
 * run.
 */
parentPort.on('message', async task => parentPort.postMessage({ task, ...(await runTask(task)) }))
