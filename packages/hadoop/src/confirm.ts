interface Terminal {
  readonly stderr: (text: string) => void
  /** Reads the next line of standard input. Returns undefined at the end of the input. */
  readonly readLine: () => Promise<string | undefined>
}

/**
 * Prints `question (Y or N) ` on standard error until the user answers yes or no, like Hadoop's
 * `ToolRunner.confirmPrompt`. A closed standard input counts as no, because asking again would loop
 * forever.
 */
export async function confirm(io: Terminal, question: string): Promise<boolean> {
  for (;;) {
    io.stderr(`${question} (Y or N) `)
    const line = await io.readLine()
    if (line === undefined) {
      io.stderr('\nStandard input is closed, so the answer is N.\n')
      return false
    }
    const text = line.trim()
    if (/^y(es)?$/i.test(text)) return true
    if (/^no?$/i.test(text)) return false
    io.stderr(`Invalid input: ${text}\n`)
  }
}
