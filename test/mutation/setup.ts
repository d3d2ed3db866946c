import fc from 'fast-check'
import { inject } from 'vitest'

// Only the fact of a failure matters here, so no property searches for its smallest example.
fc.configureGlobal({ ...fc.readConfigureGlobal(), endOnFailure: true })

// The kept thread still has the previous change in force, and Stryker replaces it only after the
// test file has loaded.
const stryker = globalThis[inject('globalNamespace')]
stryker.hitCount = 0
if (inject('mutantActivation') !== 'static') stryker.activeMutant = undefined
