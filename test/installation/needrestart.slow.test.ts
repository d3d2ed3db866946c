import { readFileSync, writeFileSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { NAME_NODE_UNIT, serviceFile } from '../../packages/setup/src/operations/name-node-unit.ts'
import { run } from '../support/child.ts'
import { ROOT, temporaryDirectory } from '../support/paths.ts'

const shipped = (path: string) => readFileSync(`${ROOT}/deploy/${path}`, 'utf8')
const OWN = ['zkfc', 'journalnode', 'server', 'namenode'].map(name => `baton-${name}.service`)
const supplied = serviceFile(NAME_NODE_UNIT, { user: 'hdfs', command: ['/bin/hdfs'], lines: [] })

/** Evaluates a configuration as needrestart does, and prints the exempt units among the arguments. */
const EXEMPT = `use strict; use warnings; my %nrconf; eval shift; die $@ if $@;
  my $rules = $nrconf{override_rc};
  print join ' ', grep { my $unit = $_; grep { $unit =~ $_ && !$rules->{$_} } keys %$rules } @ARGV`

test.each([
  ['written by Baton', [NAME_NODE_UNIT], supplied.text],
  ["Baton's sample", [NAME_NODE_UNIT], shipped(`init/${NAME_NODE_UNIT}`)],
  ["the site's own", [], '[Unit]\nDescription=Hadoop HDFS NameNode\n'],
  ['masked', [], ''],
  ['missing', [], undefined],
])(
  "if the NameNode's unit is %s, needrestart spares Baton's units and %j",
  async (_, more, unit) => {
    const { path, remove } = temporaryDirectory('needrestart')
    onTestFinished(remove)
    if (unit !== undefined) writeFileSync(`${path}/${NAME_NODE_UNIT}`, unit)
    const conf = shipped('needrestart/baton-ha.conf').replace('/etc/systemd/system', path)
    const units = [...OWN, NAME_NODE_UNIT, 'hadoop-hdfs-datanode.service']
    const { text } = await run(['perl', '-e', EXEMPT, conf, ...units], { env: { LC_ALL: 'C' } })
    expect(text).toBe([...OWN, ...more].join(' '))
  },
)
