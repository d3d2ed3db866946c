/** A DataNode. It is no simulated process, because none of Baton's daemons talks to it. */
export class DataNode {
  /** The generation stamp of each replica, by block id. */
  replicas = new Map()
  /** An object that stands for the running process, or undefined. */
  process
  /** True while the exclude file names this DataNode. */
  isExcluded = false
  #cTime
  /** The directory `previous` of an upgrade that is not finalized. */
  #previous

  constructor(host) {
    this.host = host
    this.name = `${host.name}:9866`
  }

  start() {
    if (this.host.up) this.process ??= {}
  }

  stop() {
    this.process = undefined
  }

  /** Upgrades the storage if the NameNode's is newer (`BlockPoolSliceStorage.doTransition`). */
  register({ cTime }) {
    if (cTime > this.#cTime)
      this.#previous = { cTime: this.#cTime, replicas: new Map(this.replicas) }
    this.#cTime = cTime
  }

  finalizeUpgrade() {
    this.#previous = undefined
  }

  /** `hdfs datanode -rollback`. A rolling upgrade leaves no `previous`, so its new blocks stay. */
  rollBack() {
    if (this.#previous === undefined) return
    this.replicas = this.#previous.replicas
    this.#cTime = this.#previous.cTime
    this.#previous = undefined
  }

  erase() {
    this.replicas.clear()
    this.#cTime = undefined
    this.#previous = undefined
  }
}
