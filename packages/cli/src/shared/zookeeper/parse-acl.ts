import { Perms, type ACL } from '@baton/jute'
import { UnusableArgument } from '@baton/runtime/command-errors'

/** The permission letters, in the order in which zkCli.sh prints them. */
const LETTERS: Readonly<Record<string, number>> = {
  c: Perms.create,
  d: Perms.delete,
  r: Perms.read,
  w: Perms.write,
  a: Perms.admin,
}

/** Formats permissions as letters, such as `cdrwa`. */
export function permsText(perms: number): string {
  const given = Object.entries(LETTERS).filter(([, bit]) => (perms & bit) !== 0)
  return given.map(([letter]) => letter).join('')
}

/** Parses `scheme:id:perms,...`, where an id may contain colons. Throws `UnusableArgument`. */
export function parseAcl(text: string): readonly ACL[] {
  return text.split(',').map(entry => {
    const first = entry.indexOf(':')
    const last = entry.lastIndexOf(':')
    if (first < 1 || last === first)
      throw new UnusableArgument(`${entry} does not have the form scheme:id:perm`)
    const id = { scheme: entry.slice(0, first), id: entry.slice(first + 1, last) }
    return { perms: parsePerms(entry.slice(last + 1), entry), id }
  })
}

function parsePerms(text: string, entry: string): number {
  let perms = 0
  for (const letter of text) {
    const bit = LETTERS[letter]
    if (bit === undefined) throw new UnusableArgument(`${entry}: unknown permission "${letter}"`)
    perms |= bit
  }
  return perms
}
