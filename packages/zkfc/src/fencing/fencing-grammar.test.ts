import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { BadFencingConfigurationError, parseFencingMethods } from './index.ts'

const parsed = (value: string): readonly (readonly [string, string | undefined])[] =>
  parseFencingMethods(value).map(line => [line.name, line.argument] as const)

const accepted: readonly (readonly [string, string, ReturnType<typeof parsed>])[] = [
  ['a single method name', 'sshfence', [['sshfence', undefined]]],
  ['a method with an argument', 'shell(/bin/true)', [['shell', '/bin/true']]],
  ['spaces around a method', '\n   sshfence(hdfs:22) \t\n', [['sshfence', 'hdfs:22']]],
  [
    'several methods and keeps their order',
    'sshfence\nshell(/bin/true)',
    [
      ['sshfence', undefined],
      ['shell', '/bin/true'],
    ],
  ],
  ['nested parentheses in an argument', 'shell(a (b) c)', [['shell', 'a (b) c']]],
  ['an unmatched closing parenthesis in an argument', 'shell(a) b)', [['shell', 'a) b']]],
  ['a comment after a method', 'sshfence # the first', [['sshfence', undefined]]],
  ['comment lines and empty lines', '# a\n\n sshfence\n#b', [['sshfence', undefined]]],
  [
    'Windows line ends',
    'sshfence\r\nshell(x)\r\n',
    [
      ['sshfence', undefined],
      ['shell', 'x'],
    ],
  ],
  [
    "the class names of Hadoop's own fencing methods",
    'org.apache.hadoop.ha.SshFenceByTcpPort\norg.apache.hadoop.ha.ShellCommandFencer(x)',
    [
      ['sshfence', undefined],
      ['shell', 'x'],
    ],
  ],
  ['an empty value', '', []],
  ['a value with only comments', '# none\n  # yet', []],
]

test.each(accepted)('the parser accepts %s', (_what, value, expected) => {
  expect(parsed(value)).toEqual(expected)
})

const refused: readonly (readonly [string, string, RegExp])[] = [
  ['an empty argument', 'sshfence()', /line 1, 'sshfence\(\)': Unable to parse line/],
  ['an empty shell command', '\nshell()', /line 2, 'shell\(\)'/],
  ['text after the last parenthesis', 'shell(a) b', /closing "\)" must end the line/],
  ['a hash inside a command', 'shell(echo #1)', /"#" begins a comment/],
  [
    'an argument without a closing parenthesis',
    'shell(x --password=y',
    /line 1, 'shell\(…': Unable/,
  ],
  ['a method name with a hyphen', 'my-fencer', /expected NAME or NAME\(ARGUMENT\)/],
  ['a no-break space, which Java does not trim', '\u00a0sshfence', /Unable to parse/],
  ['a Java class', 'com.acme.Fencer(x)', /com\.acme\.Fencer.*shell\(\.\.\.\)/],
  ['the powershell method', 'powershell(NameNode)', /Windows only.*shell\(\.\.\.\)/],
  [
    'the class name of the PowerShell fencer',
    'org.apache.hadoop.ha.PowerShellFencer(x)',
    /PowerShellFencer runs on Windows only/,
  ],
]

test.each(refused)('the parser rejects %s with a reason', (_what, value, message) => {
  expect(() => parseFencingMethods(value)).toThrow(BadFencingConfigurationError)
  expect(() => parseFencingMethods(value)).toThrow(message)
})

test('all invalid lines of dfs.ha.fencing.methods are reported at once', () => {
  expect(() => parseFencingMethods('shell()\nsshfence\nnope')).toThrow(/line 1.*line 3/)
})

describe('parsing random values of dfs.ha.fencing.methods', () => {
  test('arbitrary text is either parsed into methods in line order or rejected with BadFencingConfigurationError', () => {
    fc.assert(
      fc.property(fc.string({ unit: 'binary-ascii', maxLength: 200 }), value => {
        try {
          const numbers = parseFencingMethods(value).map(line => line.number)
          expect(numbers).toEqual([...numbers].sort((a, b) => a - b))
        } catch (error) {
          expect(error).toBeInstanceOf(BadFencingConfigurationError)
        }
      }),
    )
  })

  test('a random list of valid fencing methods is parsed as those methods', () => {
    const argument = fc.stringMatching(/^[a-z0-9 ,()/$]{0,20}[a-z]$/)
    fc.assert(
      fc.property(fc.array(argument, { maxLength: 5 }), commands => {
        const value = commands.map(command => `  shell(${command}) # ${command}`).join('\n')
        expect(parsed(value)).toEqual(commands.map(command => ['shell', command]))
      }),
    )
  })
})
