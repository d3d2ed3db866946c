interface Terminal {
  readonly stderr: (text: string) => void
  /** The next line of standard input; undefined once it is closed. */
  readonly readLine: () => Promise<string | undefined>
}

/**
 * Asks `question (Y or N) ` on standard error until the answer is one; twin of Hadoop's
 * `ToolRunner.confirmPrompt`. A closed standard input is a no: nobody is there to agree, and asking
 * again would never end.
 */
export async function confirm(io: Terminal, question: string): Promise<boolean> {
  for (;;) {
    io.stderr(`${question} (Y or N) `)
    const line = await io.readLine()
    if (line === undefined) {
      io.stderr('\nStandard input is closed, taken as N.\n')
      return false
    }
    const text = line.trim()
    if (/^y(es)?$/i.test(text)) return true
    if (/^no?$/i.test(text)) return false
    io.stderr(`Invalid input: ${text}\n`)
  }
}
