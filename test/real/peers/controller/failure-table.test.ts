import { ROWS } from '../../lab/rows.ts'
import { testRows } from '../../lab/table.ts'

const IN_CI = 'the active NameNode stops reaching the JournalNodes while changes wait'

testRows([ROWS.find(({ name }) => name === IN_CI)])
