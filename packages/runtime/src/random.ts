export interface Random {
  /** Returns a random integer that is at least 0 and less than `below`. */
  int(below: number): number
  bytes(count: number): Uint8Array
}
