import { ROWS } from '../../lab/rows.ts'
import { testRows } from '../../lab/table.ts'

testRows(ROWS)
