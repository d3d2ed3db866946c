import { Command, InvalidArgumentError } from 'commander'

/**
 * Creates the command-line parser of an npm script. On wrong arguments the script exits with code
 * 2, because code 1 means that a check has failed.
 */
export function program(name) {
  return new Command(`npm run ${name} --`)
    .showHelpAfterError()
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
}

export function wholeNumber(text) {
  if (/^\d+$/.test(text)) return Number(text)
  throw new InvalidArgumentError('A whole number was expected.')
}

/** Returns a parser for a comma-separated selection of `names`. */
export function someOf(names) {
  return text => {
    const chosen = text.split(',').filter(name => name !== '')
    const unknown = chosen.filter(name => !names.includes(name))
    if (unknown.length === 0) return chosen
    throw new InvalidArgumentError(`There is no ${unknown.join(', ')}, only ${names.join(', ')}.`)
  }
}
