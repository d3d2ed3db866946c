/**
 * The exit codes of Baton's own commands. This file has no imports, so that a coordination server
 * can use the codes without loading any Hadoop code.
 */
export const EXIT = { ok: 0, problem: 1, usage: 2, interrupted: 130 } as const
