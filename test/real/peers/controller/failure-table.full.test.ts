import { ROWS } from '../../lab/rows.ts'
import { testRows } from '../../lab/table.ts'

// The row of CI runs here again, so that one run prints the whole table.
testRows(ROWS)
