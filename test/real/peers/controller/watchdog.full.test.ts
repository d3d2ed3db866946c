import { WATCHDOG_ROWS } from '../../lab/rows.ts'
import { testRows } from '../../lab/table.ts'

testRows(WATCHDOG_ROWS)
