/** Returns the number of columns that the text occupies in a terminal. */
export function stringWidth(text: string): number
