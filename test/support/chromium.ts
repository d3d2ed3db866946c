import { chromium, type Browser } from 'playwright-core'
import { run } from './child.ts'

const FLAGS = [
  ...['--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking'],
  ...['--disable-component-update', '--disable-sync'],
]

/** Starts the Chromium that is installed on this system. */
export async function startChromium(): Promise<Browser> {
  const { stdout } = await run(['sh', '-c', 'command -v chromium'])
  if (stdout === '') throw new Error('there is no chromium: apt-get install chromium')
  return chromium.launch({ executablePath: stdout.trim(), args: FLAGS })
}
