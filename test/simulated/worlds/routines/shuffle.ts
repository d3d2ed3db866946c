/** Returns a copy of `items` in a random order. */
export function shuffle(random, items) {
  const left = [...items]
  return items.map(() => left.splice(random.int(left.length), 1)[0])
}
