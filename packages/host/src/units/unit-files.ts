/** Reads a unit as the next boot would: from its files, which may be newer than what systemd has loaded. */
import { basename } from 'node:path'
import type { HostReader } from '../access/host-reader.ts'
import { parseSettings, wordsOf, type Settings } from './unit-syntax.ts'
import { propertiesOf } from './systemd.ts'

const DROP_IN_ROOTS = ['/lib', '/usr/lib', '/usr/local/lib', '/etc']
const FIXED_SPECIFIERS: Readonly<Record<string, string>> = {
  '%': '%',
  C: '/var/cache',
  E: '/etc',
  L: '/var/log',
  S: '/var/lib',
  t: '/run',
  T: '/tmp',
  h: '/root',
  u: 'root',
}

/** Ends the examination of a unit, whose start then counts as unknown. */
export class CannotFollow extends Error {}

export class UnitFiles {
  readonly name: string
  /** The unit's file, followed by its drop-ins. */
  readonly paths: readonly string[]
  /** The init script from which systemd generates the unit, if it does. */
  readonly initScript: string | undefined
  readonly #settings: Settings
  readonly #specifiers: Readonly<Record<string, string>>

  private constructor(
    found: Pick<UnitFiles, 'name' | 'paths' | 'initScript'>,
    texts: readonly string[],
    hostName: string,
  ) {
    this.name = found.name
    this.paths = found.paths
    this.initScript = found.initScript
    this.#settings = parseSettings(texts)
    const stem = basename(found.name, '.service')
    const [prefix = '', instance = ''] = stem.split('@')
    const own = { n: found.name, N: stem, p: prefix, i: instance, H: hostName }
    this.#specifiers = { ...FIXED_SPECIFIERS, ...own, l: hostName.replace(/\..*/, '') }
  }

  static async read(host: HostReader, name: string): Promise<UnitFiles> {
    const shown = await propertiesOf(host, name, ['FragmentPath', 'DropInPaths', 'SourcePath'])
    const { FragmentPath = '', DropInPaths = '', SourcePath = '' } = shown
    const listed = DROP_IN_ROOTS.map(async root => {
      const directory = `${root}/systemd/system/${name}.d`
      const names = (await host.list(directory)).filter(one => one.endsWith('.conf'))
      return names.map(one => `${directory}/${one}`)
    })
    // A boot empties /run/systemd/system. Of two drop-ins with one name, the later one here counts.
    const loaded = wordsOf(DropInPaths).filter(path => !path.startsWith('/run/systemd/system'))
    const all = [...(await Promise.all(listed)).flat(), ...loaded]
    const byName = new Map(all.map(path => [basename(path), path]))
    const dropIns = [...byName.keys()].sort().flatMap(one => byName.get(one) ?? [])
    const paths: string[] = []
    const texts: string[] = []
    for (const path of [FragmentPath, ...dropIns]) {
      if (path !== FragmentPath && !(await host.stat(path))) continue
      const text = await host.read(path)
      if (text === undefined) throw new CannotFollow(`${path || name} cannot be read`)
      paths.push(path)
      texts.push(text)
    }
    const initScript = SourcePath.includes('/init.d/') ? SourcePath : undefined
    return new UnitFiles({ name, paths, initScript }, texts, host.name)
  }

  /** Lists the settings that have a value. */
  get keys(): readonly string[] {
    return [...this.#settings].flatMap(([key, values]) => (values.length > 0 ? key : []))
  }

  has(key: string): boolean {
    return this.keys.includes(key)
  }

  /** Returns the value of each line with this setting. */
  lines(key: string): readonly string[] {
    return (this.#settings.get(key) ?? []).map(value =>
      value.replaceAll(/%([\w%])/g, (all, letter: string) => {
        const known = this.#specifiers[letter]
        if (known === undefined) throw new CannotFollow(`${key}= contains ${all}`)
        return known
      }),
    )
  }

  last(key: string): string | undefined {
    return this.lines(key).at(-1)
  }

  words(key: string): readonly string[] {
    return this.lines(key).flatMap(wordsOf)
  }
}
