type Bean = Readonly<Record<string, unknown>>

/** Fetches a JMX bean from a NameNode's web port. Returns an empty object if there is no such bean. */
export async function nameNodeBean(httpPort: number, name: string): Promise<Bean> {
  const url = `http://127.0.0.1:${httpPort}/jmx?qry=Hadoop:service=NameNode,name=${name}`
  const { beans } = (await (await fetch(url)).json()) as { beans: readonly Bean[] }
  return beans[0] ?? {}
}

/** Returns the last txid that a NameNode has applied or, if it is active, written. */
export async function lastTxidOf(httpPort: number): Promise<number> {
  const info = String((await nameNodeBean(httpPort, 'NameNodeInfo'))['JournalTransactionInfo'])
  const { LastAppliedOrWrittenTxId } = JSON.parse(info) as { LastAppliedOrWrittenTxId: string }
  return Number(LastAppliedOrWrittenTxId)
}
