/** Formats a time in UTC, like all other output of Baton. */
export function timeOfDay(atMs: number): string {
  return new Date(atMs).toISOString().slice(11, 19)
}

const DAY = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short', timeZone: 'UTC' })

export function dayOf(atMs: number): string {
  return DAY.format(atMs)
}

const NUMBER = new Intl.NumberFormat('en')

export function numberText(value: number): string {
  return NUMBER.format(value)
}

/** Keeps a number and its unit on one line. */
export function unbroken(text: string): string {
  return text.replaceAll(' ', '\u00A0')
}

export function countText(count: number, noun: string): string {
  return `${numberText(count)} ${noun}${count === 1 ? '' : 's'}`
}

/** Capitalizes the first word, unless it is a command or a name, as in `nn1` or `root at ops`. */
export function capital(text: string): string {
  return /^(?!sshfence|systemd)[a-z]+(?![\w.@/(-]|:\d| at )/.test(text)
    ? text.slice(0, 1).toUpperCase() + text.slice(1)
    : text
}

/** Capitalizes the text and adds a period if it has none. */
export function sentence(text: string): string {
  return /[.!?…]$/.test(text) ? capital(text) : `${capital(text)}.`
}
