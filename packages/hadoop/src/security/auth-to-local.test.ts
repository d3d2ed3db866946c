import { expect, test } from 'vitest'
import { Configuration } from '../conf/index.ts'
import { authToLocal } from './auth-to-local.ts'

function shortName(rules: string, principal: string, mechanism = 'hadoop'): string {
  const entries = [
    ['hadoop.security.auth_to_local', rules],
    ['hadoop.security.auth_to_local.mechanism', mechanism],
  ] as const
  const gssapi = { principal: (name: string) => `${name}@EXAMPLE.TEST` }
  return authToLocal(Configuration.fromEntries(entries), gssapi).shortName(principal)
}

const HDFS = '\n  RULE:[2:$1@$0]([jn]n@EXAMPLE.TEST)s/.*/hdfs/\n  DEFAULT\n'

test.each([
  ['', 'alice@EXAMPLE.TEST', 'alice'],
  ['DEFAULT', 'nn/host@EXAMPLE.TEST', 'nn'],
  [HDFS, 'jn/host.example.test@EXAMPLE.TEST', 'hdfs'],
  [HDFS, 'alice@EXAMPLE.TEST', 'alice'],
  ['RULE:[1:$1_$0]', 'alice@OTHER', 'alice_OTHER'],
  ['RULE:[2:$1.$2](nn\\..*)s/(.*)\\.(.*)/$2-$1/', 'nn/host@OTHER', 'host-nn'],
  ['RULE:[1:$1]s/a/b/ RULE:[1:$1]', 'anna@OTHER', 'bnna'],
  ['RULE:[1:$1]s/a/b/g', 'anna@OTHER', 'bnnb'],
  ['RULE:[1:$1]/L', 'Alice@OTHER', 'alice'],
  ['RULE:[1:$1@$0](.*@OTHER)s/@.*///L', 'Alice@OTHER', 'alice'],
  ['RULE:[1:$1@$0](.*@\\QCORP.TEST\\E$)s/@\\QCORP.TEST\\E$//', 'alice@CORP.TEST', 'alice'],
  ['RULE:[1:$1](\\Qhdfs\\E)s/.*/nobody/ DEFAULT', 'hdfs@EXAMPLE.TEST', 'nobody'],
  ['RULE:[1:$1@$0]s/(?i)@corp.test///L', 'Alice@CORP.TEST', 'alice'],
  ['RULE:[1:$1]s/\\A\\p{Alpha}+/$0\\$/', 'host7@OTHER', 'host$7'],
])('the auth_to_local rules %j map the principal %s to %s', (rules, principal, expected) => {
  expect(shortName(rules, principal)).toBe(expected)
})

test('a principal that matches no auth_to_local rule is rejected, unless the rule mechanism is MIT', () => {
  expect(() => shortName('DEFAULT', 'alice@OTHER')).toThrow('No rules applied to alice@OTHER')
  expect(() => shortName('RULE:[1:$1@$0]', 'alice@OTHER')).toThrow(
    'Non-simple name alice@OTHER after auth_to_local rule RULE:[1:$1@$0]',
  )
  expect(shortName('DEFAULT', 'alice@OTHER', 'MIT')).toBe('alice@OTHER')
  expect(shortName('RULE:[1:$1@$0]', 'alice@OTHER', 'mit')).toBe('alice@OTHER')
})

test.each(['RULE:[1:$2] DEFAULT', 'RULE:[1:$1]s/a/$1/ DEFAULT'])(
  'a principal is rejected if the rule %j refers to a part that does not exist',
  rules => {
    expect(() => shortName(rules, 'alice@EXAMPLE.TEST')).toThrow(/names no/)
  },
)

test('the error for an invalid auth_to_local rule names the configuration key', () => {
  expect(() => shortName('DEFAULT RULE:[x]', 'a@B')).toThrow(
    /auth_to_local = .*: Invalid rule: +RULE:\[x\]/,
  )
  expect(() => shortName('RULE:[1:$1](()', 'a@B')).toThrow(/auth_to_local = /)
  expect(() => shortName('RULE:[1:$1]([a-z&&b])', 'a@B')).toThrow(/auth_to_local = .*intersection/)
  expect(() => shortName('DEFAULT', 'a@B', 'other')).toThrow(/mechanism = "other".*hadoop or mit/)
})
