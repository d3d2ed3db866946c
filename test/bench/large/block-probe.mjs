/*
 * Is preloaded into a controller, and measures the longest block of its event loop: the processor time
 * that the main thread uses between two runs of a timer. That timer is expensive, so it runs only from
 * one SIGURG until the next, which prints the result.
 */
import { openSync, readSync, writeSync } from 'node:fs'

const EVERY_MS = 1
const file = openSync('/proc/thread-self/schedstat')
const buffer = Buffer.alloc(100)
let timer
let longestMs = 0

function threadCpuMs() {
  // This call makes the kernel update the file, which is otherwise up to one clock tick behind.
  process.cpuUsage()
  const length = readSync(file, buffer, 0, buffer.length, 0)
  return Number.parseInt(buffer.toString('latin1', 0, length), 10) / 1e6
}

function begin() {
  let beforeMs = threadCpuMs()
  longestMs = 0
  timer = setInterval(() => {
    const nowMs = threadCpuMs()
    longestMs = Math.max(longestMs, nowMs - beforeMs)
    beforeMs = nowMs
  }, EVERY_MS)
}

function end() {
  clearInterval(timer)
  timer = undefined
  writeSync(2, `longestBlockMs=${longestMs}\n`)
}

process.on('SIGURG', () => (timer === undefined ? begin() : end()))
