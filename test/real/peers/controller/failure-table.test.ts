import { ROWS } from '../../lab/rows.ts'
import { testRows } from '../../lab/table.ts'

const IN_CI = [
  'the active NameNode stops reaching the JournalNodes while changes wait',
  'all hosts have no network for 30 s',
]

testRows(IN_CI.map(wanted => ROWS.find(({ name }) => name === wanted)))
