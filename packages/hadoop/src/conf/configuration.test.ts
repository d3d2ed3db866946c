import { DiskError } from '@baton/runtime'
import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { Configuration, ConfigurationError, getIndirect } from './index.ts'
import { ProblemCollector, resolveIndirection } from './index.ts'
import { configurationXml, filesDisk, FINAL, property } from '../../test/conf/files-disk.ts'

interface Loaded {
  readonly conf: Configuration
  readonly warnings: readonly string[]
}

interface Files {
  readonly core?: string
  readonly hdfs?: string
  readonly other?: Readonly<Record<string, string | Uint8Array | DiskError>>
  readonly overrides?: readonly (readonly [string, string])[]
}

async function load(files: Files): Promise<Loaded> {
  const warnings: string[] = []
  const disk = filesDisk({
    '/c/core-site.xml': configurationXml(files.core ?? ''),
    '/c/hdfs-site.xml': configurationXml(files.hdfs ?? ''),
    ...files.other,
  })
  const conf = await Configuration.load({
    directory: '/c',
    disk,
    env: { HOME: '/root' },
    systemProperties: { 'user.name': 'hdfs' },
    warn: text => warnings.push(text),
    ...(files.overrides === undefined ? {} : { overrides: files.overrides }),
  })
  return { conf, warnings }
}

async function problemsOf(files: Files): Promise<readonly string[]> {
  const error = await load(files).catch((found: unknown) => found)
  expect(error).toBeInstanceOf(ConfigurationError)
  return (error as ConfigurationError).problems
}

describe('the order in which configuration files are loaded', () => {
  test('the defaults, core-site.xml, hdfs-site.xml and -D options are loaded in that order', async () => {
    const core = property('a', 'core') + property('b', 'core') + property('c', 'core')
    const hdfs = property('b', 'hdfs') + property('c', 'hdfs')
    const { conf } = await load({
      core,
      hdfs,
      overrides: [
        ['c', '1'],
        ['c', 'cli'],
      ],
    })
    expect(['a', 'b', 'c'].map(key => conf.get(key))).toEqual(['core', 'hdfs', 'cli'])
    expect(['a', 'b', 'c'].map(key => conf.sourceOf(key))).toEqual([
      '/c/core-site.xml',
      '/c/hdfs-site.xml',
      '-D',
    ])
    expect(conf.get('ha.health-monitor.rpc-timeout.ms')).toBe('45000')
    expect(conf.sourceOf('ha.health-monitor.rpc-timeout.ms')).toBe('default')
    expect(conf.sourceOf('absent')).toBe('not set')
  })

  test('the default of an HDFS key overrides a value in core-site.xml, and a warning says where to set the key', async () => {
    const { conf, warnings } = await load({ core: property('dfs.ha.zkfc.port', '9000') })
    expect(conf.getInt('dfs.ha.zkfc.port', 1)).toBe(8019)
    expect(warnings.join()).toMatch(/dfs\.ha\.zkfc\.port = "9000".*set it in hdfs-site\.xml/)
  })

  test('if a file sets a key twice, the later value overrides the earlier one', async () => {
    const { conf } = await load({ core: property('a', '1') + property('a', '2') })
    expect(conf.get('a')).toBe('2')
  })

  test('hdfs-rbf-site.xml overrides the other site files', async () => {
    const other = { '/c/hdfs-rbf-site.xml': configurationXml(property('a', 'rbf')) }
    expect((await load({ hdfs: property('a', 'hdfs'), other })).conf.get('a')).toBe('rbf')
  })

  test('additional -conf files are read after the site files, and a missing one is an error', async () => {
    const files = { '/x.xml': configurationXml(property('a', 'more')) }
    const disk = filesDisk(files)
    const conf = await Configuration.load({ disk, env: {}, files: ['/x.xml'] })
    expect(conf.get('a')).toBe('more')
    const missing = Configuration.load({ disk, env: {}, files: ['/x.xml', '/y.xml'] })
    await expect(missing).rejects.toThrow('/y.xml: no such file')
  })

  test('without a configuration directory, the configuration has only the defaults and the -D options', async () => {
    const conf = await Configuration.load({ disk: filesDisk({}), env: {}, overrides: [['a', '']] })
    expect(conf.get('a')).toBe('')
    expect(conf.get('ha.zookeeper.parent-znode')).toBe('/hadoop-ha')
  })
})

describe('keys that a site file marks as final', () => {
  test('a later file cannot override a final key, and the attempt causes a warning', async () => {
    const files = { core: property('a', '1', FINAL), hdfs: property('a', '2') }
    const { conf, warnings } = await load(files)
    expect(conf.get('a')).toBe('1')
    expect(warnings).toEqual([
      'a (/c/hdfs-site.xml): ignored, since /c/core-site.xml marks the key as final',
    ])
  })

  test('a later file that sets a final key to the same value causes no warning', async () => {
    const files = { core: property('a', '1', FINAL), hdfs: property('a', '1') }
    expect((await load(files)).warnings).toEqual([])
  })

  test('a -D option overrides a key that a site file marks as final', async () => {
    const { conf } = await load({ core: property('a', '1', FINAL), overrides: [['a', 'cli']] })
    expect(conf.get('a')).toBe('cli')
  })

  test('a key is final only if <final> contains exactly "true"', async () => {
    for (const text of [' true ', 'TRUE', 'yes', '']) {
      const core = property('a', '1', `<final>${text}</final>`) + property('a', '2')
      expect((await load({ core })).conf.get('a'), text).toBe('2')
    }
  })

  test('a key that is marked final with an empty value stays unset, even if a later property sets it', async () => {
    const core = `<property><name>a</name><value/>${FINAL}</property>${property('a', '2')}`
    expect((await load({ core })).conf.get('a')).toBeUndefined()
  })
})

describe('<property> elements in a site file', () => {
  test('the name of a property is trimmed, but its value is not', async () => {
    const { conf } = await load({ core: property('\n a \t', '\n x \n') })
    expect(conf.get('a')).toBe('\n x \n')
    expect(conf.getTrimmed('a')).toBe('x')
  })

  test('a property with an empty <value> element leaves the earlier value of its key in place', async () => {
    const hdfs = '<property><name>a</name><value/></property><property><name>b</name></property>'
    const { conf } = await load({ core: property('a', '1'), hdfs })
    expect(conf.get('a')).toBe('1')
    expect(conf.get('b')).toBeUndefined()
  })

  test('a property value that consists of one space is kept instead of being treated as empty', async () => {
    expect((await load({ core: property('a', ' ') })).conf.get('a')).toBe(' ')
  })

  test("a property's name and value can be XML attributes, which child elements override", async () => {
    const core =
      '<property name="a" value=" v "/><property name="b" value="1"><value>2</value></property>' +
      '<property name="c" value=""/><property name="d" value="1" final="true"/>'
    const { conf } = await load({ core, hdfs: property('d', '2') })
    expect(['a', 'b', 'c', 'd'].map(key => conf.get(key))).toEqual([' v ', '2', '', '1'])
  })

  test('<description>, <source> and <tag> are ignored, and a property without a name causes a warning', async () => {
    const extra = '<source>me</source><tag>x</tag><description>d &gt; e</description>'
    const core = property('a', '1', extra) + '<property><value>lost</value></property>'
    const { conf, warnings } = await load({ core })
    expect(conf.get('a')).toBe('1')
    expect(warnings).toEqual(['/c/core-site.xml: a <property> without a name is ignored'])
  })

  test('a file with an unexpected root element is read with a warning', async () => {
    const other = { '/c/core-site.xml': `<conf>${property('a', '1')}</conf>` }
    const { conf, warnings } = await load({ other })
    expect(conf.get('a')).toBe('1')
    expect(warnings).toEqual(['/c/core-site.xml: the top element is <conf>, not <configuration>'])
  })
})

describe('deprecated key names', () => {
  const old = property('dfs.federation.nameservices', 'old')
  const current = property('dfs.nameservices', 'new')
  test.each([
    ['the old name alone', old, 'old'],
    ['the new name last', old + current, 'new'],
    ['the old name last', current + old, 'old'],
  ])(
    'the old and the new name of a key both return the value set last when a file has %s',
    async (_, hdfs, expected) => {
      const { conf } = await load({ hdfs })
      expect(conf.get('dfs.nameservices')).toBe(expected)
      expect(conf.get('dfs.federation.nameservices')).toBe(expected)
    },
  )

  test('a value passed to fromEntries under a deprecated key name can be read under the current name', async () => {
    const conf = Configuration.fromEntries([['dfs.federation.nameservice.id', 'x']])
    expect(conf.get('dfs.nameservice.id')).toBe('x')
    expect(conf.has('dfs.federation.nameservice.id')).toBe(true)
  })
})

describe('the encoding that a file declares', () => {
  const declaring = (encoding: string): string =>
    `<?xml version="1.0" encoding="${encoding}"?><configuration><property name="a" value="`
  const end = '"/></configuration>'

  test.each([
    ['GBK', [0xd6, 0xd0], '中'],
    ['gb2312', [0xd6, 0xd0], '中'],
    ['GB18030', [0x81, 0x30, 0x81, 0x34], '\x84'],
    ['Big5', [0xa4, 0xa4], '中'],
    ['Shift_JIS', [0x93, 0xfa], '日'],
    ['EUC-KR', [0xc7, 0xd1], '한'],
    ['windows-1251', [0xdf], 'Я'],
    ['windows-1252', [0x80], '€'],
    ['ISO-8859-1', [0xe9], 'é'],
    ['iso-8859-2', [0xb3], 'ł'],
    ['UTF-8', [0xc3, 0xa9], 'é'],
    // An earlier conversion has left a replacement character.
    ['UTF-8', [0xef, 0xbf, 0xbd], '\ufffd'],
    // An editor converted the file to UTF-8 without updating the declaration.
    ['UTF-16', [0xc3, 0xa9], 'é'],
    // The file is saved as UTF-8, but its declaration was copied from another file.
    ['GB2312', [0xe4, 0xb8, 0xad], '中'],
    // Only Java knows this encoding name.
    ['ISO8859_1', [0x61], 'a'],
  ])(
    'a site file that declares the encoding %s is decoded correctly',
    async (encoding, bytes, expected) => {
      const text = new TextEncoder()
      const file = [...text.encode(declaring(encoding)), ...bytes, ...text.encode(end)]
      const { conf } = await load({ other: { '/c/core-site.xml': Uint8Array.from(file) } })
      expect(conf.get('a')).toBe(expected)
    },
  )

  test.each([
    ['little', true],
    ['little', false],
    ['big', true],
    ['big', false],
  ])(
    'a site file in %s-endian UTF-16 is decoded correctly (byte-order mark: %s)',
    async (order, isMarked) => {
      const text = `${isMarked ? '\ufeff' : ''}${declaring('UTF-16')}中${end}`
      const file = Buffer.from(text, 'utf16le')
      if (order === 'big') file.swap16()
      const { conf } = await load({ other: { '/c/core-site.xml': file } })
      expect(conf.get('a')).toBe('中')
    },
  )
})

describe('XInclude in site files', () => {
  const include = (href: string, inside = ''): string =>
    `<xi:include href="${href}">${inside}</xi:include>`
  const fallback = `<xi:fallback>${property('a', 'fallback')}</xi:fallback>`
  const inc = configurationXml(property('a', 'included') + property('i', '1'))

  test('an included file is read at the position of its include element, so later properties override it', async () => {
    const core = property('a', 'before') + include('inc.xml') + property('i', 'after')
    const { conf } = await load({ core, other: { '/c/inc.xml': inc } })
    expect([conf.get('a'), conf.get('i')]).toEqual(['included', 'after'])
    expect(conf.sourceOf('a')).toBe('/c/inc.xml')
  })

  test.each(['inc.xml', '/c/inc.xml', 'file:///c/inc.xml', 'file:/c/inc.xml'])(
    'an include with the href %s finds its file',
    async href => {
      const { conf } = await load({ core: include(href), other: { '/c/inc.xml': inc } })
      expect(conf.get('i')).toBe('1')
    },
  )

  test('an included file can consist of a single property', async () => {
    const other = { '/c/one.xml': property('a', 'one') }
    expect((await load({ core: include('one.xml'), other })).conf.get('a')).toBe('one')
  })

  test('an include element may lack the xi prefix or be inside a property, and is ignored if it has no href', async () => {
    const inside = '<xi:include href="two.xml"/><name>b</name><value>b</value>'
    const core = `<include href="inc.xml"/><property>${inside}</property><xi:include/>`
    const two = configurationXml(property('t', '2'))
    const { conf } = await load({ core, other: { '/c/inc.xml': inc, '/c/two.xml': two } })
    expect([conf.get('i'), conf.get('t'), conf.get('b')]).toEqual(['1', '2', 'b'])
  })

  test('a nested include is looked up in the configuration directory, then next to the including file', async () => {
    const other = {
      '/d/one.xml': configurationXml(include('two.xml') + include('three.xml')),
      '/c/two.xml': configurationXml(property('x', 'directory')),
      '/d/two.xml': configurationXml(property('x', 'beside')),
      '/d/three.xml': configurationXml(property('y', 'beside')),
    }
    const { conf } = await load({ core: include('/d/one.xml'), other })
    expect([conf.get('x'), conf.get('y')]).toEqual(['directory', 'beside'])
  })

  test('the <fallback> of an include is used only if the included file is missing', async () => {
    const core = include('inc.xml', fallback)
    expect((await load({ core })).conf.get('a')).toBe('fallback')
    expect((await load({ core, other: { '/c/inc.xml': inc } })).conf.get('a')).toBe('included')
  })

  test('an include with an empty <fallback> may name a missing file', async () => {
    const { conf } = await load({
      core: include('nope.xml', '<xi:fallback/>') + property('b', '1'),
    })
    expect(conf.get('b')).toBe('1')
  })

  test('an include that is no regular file is refused before it is opened', async () => {
    const files = filesDisk({ '/c/core-site.xml': configurationXml(include('pipe', fallback)) })
    const pipe = { size: 0, isDirectory: false, isSpecial: true }
    const disk = { ...files, stat: async path => (path === '/c/pipe' ? pipe : files.stat(path)) }
    const request = { directory: '/c', disk, env: {}, systemProperties: {}, warn: () => {} }
    await expect(Configuration.load(request)).rejects.toThrow(/pipe.*no regular file/)
  })

  test('missing, malformed, remote and circular includes are errors', async () => {
    expect(await problemsOf({ core: include('nope.xml') })).toEqual([
      '/c/core-site.xml: include of "nope.xml": no such file, and no <fallback> is given',
    ])
    const broken = { core: include('b.xml', fallback), other: { '/c/b.xml': '<configuration>\n<' } }
    expect((await problemsOf(broken)).join()).toMatch(/^\/c\/b\.xml.*not well-formed XML/)
    const remote = { core: include('http://x/y.xml', fallback) }
    expect((await problemsOf(remote)).join()).toMatch(/not a local path/)
    const self = { other: { '/c/core-site.xml': configurationXml(include('core-site.xml')) } }
    expect((await problemsOf(self)).join()).toMatch(/include each other/)
  })

  test('loading fails when files that include each other repeatedly exceed the maximum number of includes', async () => {
    const twice = configurationXml(include('core-site.xml').repeat(2))
    expect((await problemsOf({ other: { '/c/core-site.xml': twice } })).join()).toMatch(
      /256 included files/,
    )
  })
})

describe('errors in the configuration', () => {
  test('one error reports every malformed file with its line number', async () => {
    const other = {
      '/c/core-site.xml': '<configuration>\n<property>\n<name>a</nam></property></configuration>',
      '/c/hdfs-site.xml': '<configuration>\n&nope;</configuration>',
      '/c/hdfs-rbf-site.xml': new DiskError('EACCES', '/c/hdfs-rbf-site.xml'),
    }
    const problems = await problemsOf({ other })
    expect(problems).toHaveLength(3)
    expect(problems[0]).toMatch(/^\/c\/core-site\.xml, line 3: not well-formed XML: /)
    expect(problems[1]).toMatch(/^\/c\/hdfs-site\.xml, line 2: .*undefined entity/)
    expect(problems[2]).toBe('/c/hdfs-rbf-site.xml: could not be read: EACCES')
  })

  test('loading reports a file with invalid bytes and a file with an unknown encoding', async () => {
    const start = '<configuration>\n<!-- '
    const strange = (text: string): Uint8Array =>
      Uint8Array.of(...new TextEncoder().encode(text), 0xd6, 0xd0)
    const other = {
      '/c/core-site.xml': strange(start),
      '/c/hdfs-site.xml': strange(`<?xml version="1.0" encoding="klingon"?>${start}`),
    }
    const problems = await problemsOf({ other })
    expect(problems[0]).toMatch(/core-site\.xml, line 2: .*not valid UTF-8: save it as UTF-8/)
    expect(problems[1]).toMatch(
      /hdfs-site\.xml, line 2: .*declare its encoding by the standard name/,
    )
  })

  test('loading fails if the configuration directory contains no site files', async () => {
    const loading = Configuration.load({ directory: '/nope', disk: filesDisk({}), env: {} })
    await expect(loading).rejects.toThrow(/\/nope: neither core-site\.xml nor hdfs-site\.xml/)
  })

  test('ProblemCollector records each configuration problem once and rethrows other errors', () => {
    const conf = Configuration.fromEntries([
      ['a', 'x'],
      ['b', 'y'],
    ])
    const collector = new ProblemCollector()
    expect(collector.read(() => conf.getInt('a', 1), 9)).toBe(9)
    collector.read(() => conf.getInt('a', 1), 9)
    collector.read(() => conf.getInt('b', 1), 9)
    expect(() =>
      collector.read(() => {
        throw new TypeError('ours')
      }, 1),
    ).toThrow(TypeError)
    expect(() => collector.throwIfAny()).toThrow(ConfigurationError)
    expect(collector.problems).toHaveLength(2)
  })

  test('an error message hides the value of a secret key', () => {
    const conf = Configuration.fromEntries([['ha.zookeeper.auth', 'digest:u:pw']])
    expect(conf.describe('ha.zookeeper.auth', 'bad')).not.toMatch(/pw/)
  })
})

test('variables in a value are substituted from the environment, system properties and other keys', async () => {
  const core = property('a', '${user.name}@${env.HOME}') + property('b', '<![CDATA[${a}]]>')
  const { conf } = await load({ core })
  expect(conf.get('b')).toBe('hdfs@/root')
  expect(conf.getRaw('b')).toBe('${a}')
  expect(conf.get('hadoop.tmp.dir')).toBe('/tmp/hadoop-hdfs')
  const deep = conf.with([
    ['x', '${y}'],
    ['y', '${x}'],
  ])
  expect(() => deep.get('x')).toThrow(/^x = "\$\{y\}" \(-D\): substitution is too deep/)
})

test('a variable named like an Object.prototype member is not substituted', () => {
  const conf = Configuration.fromEntries([['a', '${env.constructor}${toString}']])
  expect(conf.get('a')).toBe('${env.constructor}${toString}')
})

test('arbitrary keys and values that are written to a site file are loaded unchanged', async () => {
  const escape = (text: string): string =>
    text.replace(/[<>&\r]/g, found => `&#${found.charCodeAt(0)};`)
  const name = fc.stringMatching(/^[a-z][a-z0-9.-]{0,12}$/)
  const value = fc.stringMatching(/^[ -~\n\té]{1,20}$/).filter(text => !text.includes('${'))
  const entries = fc.uniqueArray(fc.tuple(name, value), { selector: ([key]) => key, maxLength: 8 })
  await fc.assert(
    fc.asyncProperty(entries, async pairs => {
      const hdfs = pairs.map(([key, text]) => property(key, escape(text))).join('')
      const { conf } = await load({ hdfs })
      for (const [key, text] of pairs) expect(conf.get(key)).toBe(text)
    }),
  )
})

describe('values that refer to a file with @/path', () => {
  const disk = filesDisk({ '/s': ' digest:u:p\n', '/no': new DiskError('EACCES', '/no') })

  test('a value of the form @/path is replaced by the trimmed content of that file', async () => {
    expect(await resolveIndirection('@/s', disk)).toBe('digest:u:p')
    expect(await resolveIndirection('plain', disk)).toBe('plain')
    const conf = Configuration.fromEntries([['ha.zookeeper.auth', ' @/s ']])
    expect(await getIndirect(conf, 'ha.zookeeper.auth', disk)).toBe('digest:u:p')
    expect(await getIndirect(conf, 'absent', disk)).toBeUndefined()
  })

  test('the error for a missing or unreadable file names the key and the file', async () => {
    const read = (value: string): Promise<unknown> =>
      getIndirect(Configuration.fromEntries([['k', value]]), 'k', disk)
    await expect(read('@/nope')).rejects.toThrow('k (-D) = "@/nope": the file /nope does not exist')
    await expect(read('@/no')).rejects.toThrow(/could not be read \(EACCES\)/)
  })
})

test("a warning says that Hadoop's default replaces a value of core-site.xml only if that default is in use", async () => {
  const core = property('dfs.journalnode.edits.dir', '/edits')
  const overrides = [['dfs.journalnode.edits.dir', '/other']] as const
  expect((await load({ core })).warnings).toEqual([expect.stringContaining("Hadoop's default")])
  expect((await load({ core, hdfs: core })).warnings).toEqual([])
  expect((await load({ core, overrides })).warnings).toEqual([])
})
