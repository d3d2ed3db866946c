import { openControllers } from './controllers/controller-commands.ts'
import { openEnsemble } from './ensemble/ensemble-commands.ts'
import { openJournal } from './journal/journal-commands.ts'

/** The function that opens each simulated world, by the folder of its scenarios. */
export const WORLDS = { controllers: openControllers, ensemble: openEnsemble, journal: openJournal }
