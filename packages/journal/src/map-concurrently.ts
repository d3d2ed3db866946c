/**
 * Calls `work` for each item, and returns the results in the order of the items. Each of the
 * `workers` handles one item at a time, so it can be a resource such as a buffer. After a failure,
 * no further item is started, and the function rejects once the running calls have ended.
 */
export async function mapConcurrently<Item, Worker, Result>(
  items: readonly Item[],
  workers: readonly Worker[],
  work: (item: Item, worker: Worker) => Promise<Result>,
): Promise<readonly Result[]> {
  const results = Array.from<Result>({ length: items.length })
  const waiting = items.entries()
  const errors: unknown[] = []
  const runWorker = async (worker: Worker): Promise<void> => {
    for (const [at, item] of waiting) {
      if (errors.length > 0) return
      results[at] = await work(item, worker)
    }
  }
  await Promise.all(workers.map(worker => runWorker(worker).catch(error => errors.push(error))))
  if (errors.length > 0) throw errors[0]
  return results
}
