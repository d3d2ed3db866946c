import { ROWS } from './failures/rows.ts'
import { testRows } from './failures/table.ts'

testRows(ROWS.filter(row => row.isInCi))
