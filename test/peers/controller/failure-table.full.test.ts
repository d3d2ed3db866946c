import { ROWS } from './failures/rows.ts'
import { testRows } from './failures/table.ts'

// The rows of CI run here again, so that one run prints the whole table.
testRows(ROWS)
