import { openControllers } from './controllers/controller-commands.ts'
import { openEnsemble } from './ensemble/ensemble-commands.ts'
import { openJournal } from './journal/journal-commands.ts'

/** For each folder of scenarios, the function that creates the simulated cluster to run them on. */
export const WORLDS = { controllers: openControllers, ensemble: openEnsemble, journal: openJournal }
