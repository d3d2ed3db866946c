import { expect, test } from 'vitest'
import { Secrets } from './secrets.ts'

const clean = text => new Secrets([]).clean(text)

test.each([
  '<property><name>fs.s3a.secret.key</name><value>PLANTED</value></property>',
  '{"key":"fs.s3a.secret.key","value":"PLANTED","isFinal":false}',
  'beeline -u jdbc:hive2:/// -n hive -p PLANTED',
  'jdbc:oracle:thin:scott/PLANTED@db:1521:orcl',
  'hadoop.job.ugi=PLANTED',
  "Auth 'PLANTED' not of expected form scheme:auth",
])('the secret in %s is removed from a log', text => {
  for (const line of [text, `INFO ${text} and more`]) expect(clean(line)).not.toContain('PLANTED')
})

test('the value of an ordinary property is no secret', () => {
  expect(clean('<name>dfs.replication</name><value>3</value>')).toContain('>3<')
})
