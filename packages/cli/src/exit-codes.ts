/** Of our own commands. In a file that imports nothing: a server loads none of Hadoop's code for it. */
export const EXIT = { ok: 0, problem: 1, usage: 2, interrupted: 130 } as const
