/*
 * Writes the trace of a scenario: which server is elected and why, what a learner is sent, which
 * epochs are saved, which servers serve, and why a role ended. It uses the servers' log lines and
 * the effects of their cores, and leaves out times.
 */
import { OpCode, PacketType } from '@baton/jute'
import { decodeTxn } from '../../../../packages/server/src/core/tree/txn.ts'
import { counterOf, epochOf, formatZxid } from '../../../../packages/server/src/core/tree/zxid.ts'

/** Formats a zxid as epoch and counter, such as `0x1.00000003`. */
export function shortZxid(zxid) {
  if (zxid < 0) return formatZxid(zxid)
  if (zxid === 0) return '0x0'
  return `0x${epochOf(zxid).toString(16)}.${counterOf(zxid).toString(16).padStart(8, '0')}`
}

export class Narrator {
  #told
  /** Maps a host name or an IP address to a server id. */
  #nameOf
  #own = new Map()
  #elections = new Map()
  #syncTo = new Map()
  #logs = new Map()
  #ends = new Map()
  /** If true, the trace gets a line whenever a server saves an epoch to disk. */
  tellsEpochs = false
  /** If true, the trace gets a line for every proposal. */
  tellsProposals = false

  constructor(told, nameOf) {
    this.#told = told
    this.#nameOf = nameOf
  }

  /**
   * Returns the zxid of the last txn that server `sid` has appended to its log during the scenario.
   */
  logEnd(sid) {
    return this.#ends.get(sid) ?? 0
  }

  /** Returns the writes in a server's log, oldest first. */
  writes(sid) {
    return (this.#logs.get(sid) ?? []).flatMap(({ zxid, text }) =>
      text === undefined ? [] : [`${shortZxid(zxid)} ${text}`],
    )
  }

  // Election

  onElection(step) {
    const { sid, effects, beganToAbstain } = step
    if (beganToAbstain && this.#own.get(sid)?.zxid !== -1) {
      this.#tell(sid, 'may have lost its disk, and hears of history: it abstains')
    }
    if (effects.some(({ kind }) => kind === 'elected')) this.#elections.set(sid, step)
  }

  #onElected(sid, state, leader, founding) {
    const step = this.#elections.get(sid)
    this.#elections.delete(sid)
    if (state === 'leading') {
      const by = step?.supporters ?? [sid]
      const what = founding ? ', founding an ensemble' : ''
      return this.#tell(sid, `is elected by ${joinSids(by)}${what}: ${this.#why(sid, by)}`)
    }
    const message = step?.input.kind === 'notification' ? step.input.message : undefined
    const joins = state === 'observing' || (message !== undefined && message.state !== 'looking')
    if (joins) this.#tell(sid, `finds that ${leader} leads`)
  }

  #why(leader, by) {
    const own = this.#own.get(leader) ?? { epoch: 0, zxid: 0 }
    const mine = `epoch ${own.epoch}, ${shortZxid(own.zxid)}`
    const others = by.filter(sid => sid !== leader)
    const rest = others.map(sid => ({ sid, ...(this.#own.get(sid) ?? { epoch: 0, zxid: 0 }) }))
    const same = rest.filter(({ epoch, zxid }) => epoch === own.epoch && zxid === own.zxid)
    if (same.length > 0) {
      const larger = same.every(({ sid }) => sid < leader)
      return larger ? `largest id with ${mine}` : `${mine}; a larger id may not lead`
    }
    const epochs = rest.filter(({ epoch }) => epoch === own.epoch)
    if (epochs.length > 0) {
      const theirs = epochs.map(({ sid, zxid }) => `${sid} has ${shortZxid(zxid)}`)
      return `largest zxid in epoch ${own.epoch}, ${shortZxid(own.zxid)} (${theirs.join(', ')})`
    }
    const theirs = rest.map(
      ({ sid, epoch, zxid }) => `${sid} has epoch ${epoch}, ${shortZxid(zxid)}`,
    )
    return `largest epoch, ${mine} (${theirs.join(', ')})`
  }

  // Zab

  onLeader({ sid, core, input, effects }) {
    if (input.kind === 'propose') this.#onLogged(sid, input.zxid, input.data)
    if (input.kind === 'epochSaved' && this.tellsEpochs) {
      const says = input.which === 'accepted' ? 'LEADERINFO' : 'NEWLEADER'
      this.#tell(sid, `${input.which}Epoch ${input.epoch} is on disk, says ${says}`)
    }
    for (const effect of effects) {
      if (effect.kind === 'synchronize') {
        const learner = core.state.learners.get(effect.learner)?.sid ?? 0
        this.#syncTo.set(`${sid} ${learner}`, effect.upToZxid)
      } else if (effect.kind === 'serve') {
        this.#tell(sid, `leads epoch ${effect.epoch}`)
      } else if (effect.kind === 'deliver' && this.tellsProposals) {
        this.#tell(sid, `commits ${shortZxid(effect.zxid)}`)
      }
    }
  }

  onFollower({ sid, core, input, effects }) {
    if (input.kind === 'epochSaved' && this.tellsEpochs) {
      const says = input.which === 'accepted' ? 'ACKEPOCH' : 'ACK of NEWLEADER'
      this.#tell(sid, `${input.which}Epoch ${input.epoch} is on disk, says ${says}`)
    }
    for (const effect of effects) {
      switch (effect.kind) {
        case 'append':
          this.#onLogged(sid, effect.zxid, effect.data)
          break
        case 'truncate':
          this.#tell(sid, `cuts off its log behind ${shortZxid(effect.zxid)}`)
          this.#cutOff(sid, effect.zxid)
          break
        case 'receiveSnapshot':
          this.#tell(sid, `takes a snapshot of ${shortZxid(effect.zxid)}`)
          this.#logs.set(sid, [{ zxid: effect.zxid, text: 'snapshot' }])
          this.#ends.set(sid, effect.zxid)
          break
        case 'serve':
          this.#tell(sid, `serves in epoch ${core.epoch}, up to ${shortZxid(effect.committedZxid)}`)
          break
        case 'send':
          if (!this.tellsProposals || effect.packet.type !== PacketType.ack) break
          if (counterOf(effect.packet.zxid) === 0) break
          this.#tell(sid, `says ACK of ${shortZxid(effect.packet.zxid)}`)
          break
        default:
          break
      }
    }
  }

  #onLogged(sid, zxid, data) {
    const text = inWords(data)
    const log = this.#logs.get(sid) ?? []
    log.push({ zxid, text })
    this.#logs.set(sid, log)
    this.#ends.set(sid, zxid)
    if (this.tellsProposals) this.#tell(sid, `logs ${shortZxid(zxid)} ${text ?? 'a session'}`)
  }

  #cutOff(sid, zxid) {
    const log = this.#logs.get(sid) ?? []
    this.#logs.set(
      sid,
      log.filter(logged => logged.zxid <= zxid),
    )
    this.#ends.set(sid, zxid)
  }

  // Log lines

  onLog({ process, level, message, fields }) {
    const name = this.#nameOf(process.host.name)
    const sid = Number(name)
    const run = this.#lines[message]
    if (run !== undefined) return run(sid, fields)
    const what = { warn: 'warns', error: 'ERROR', info: 'says' }[level]
    const isTold = level !== 'info' || message.startsWith('the list of servers')
    if (what !== undefined && isTold) {
      this.#told.push(`${name}: ${what}: ${this.#withNames(message)}`)
    }
  }

  #lines = {
    looking: (sid, { lastLoggedZxid, currentEpoch }) => {
      const zxid = String(lastLoggedZxid).startsWith('-') ? -1 : Number(lastLoggedZxid)
      this.#own.set(sid, { epoch: Number(currentEpoch), zxid })
      this.#cutOff(sid, Math.max(0, zxid))
    },
    elected: (sid, { state, leader, founding }) =>
      this.#onElected(sid, String(state), Number(leader), founding === true),
    'sending the history to a learner': (sid, { peer, peerZxid, kind, reason }) => {
      const learner = this.#nameOf(String(peer).replace(/:\d+$/, ''))
      const upTo = this.#syncTo.get(`${sid} ${learner}`) ?? 0
      this.#tell(sid, `sends ${learner} ${syncText(String(kind), Number(peerZxid), upTo, reason)}`)
    },
    'the role ended': (sid, { role, reason }) =>
      this.#tell(sid, `ends ${String(role)}: ${this.#withNames(String(reason))}`),
    'currentEpoch was raised to the epoch of the last txn in the log': (sid, { before, epoch }) =>
      this.#tell(sid, `catches up currentEpoch with its log, from ${before} to ${epoch}`),
    'removed an incomplete record from the end of the txn log': sid =>
      this.#tell(sid, 'cuts off the torn tail of its log'),
  }

  #withNames(text) {
    return text.replace(/\b(10\.0\.0\.\d+|s\d+)(:\d{4,5})?/g, (_, host) => {
      return `server ${this.#nameOf(host)}`
    })
  }

  #tell(sid, text) {
    this.#told.push(`${sid}: ${text}`)
  }
}

function syncText(kind, from, upTo, reason) {
  if (kind === 'snap') return `a SNAP, from ${shortZxid(from)} to ${shortZxid(upTo)}: ${reason}`
  if (kind === 'diff' && from === upTo) return `an empty DIFF at ${shortZxid(from)}`
  const whence = kind.endsWith('-from-log') ? ' out of the log files' : ''
  const what = kind.startsWith('trunc') ? 'TRUNC' : 'a DIFF'
  return `${what}${whence}, from ${shortZxid(from)} to ${shortZxid(upTo)}`
}

function joinSids(sids) {
  return sids.join(' ')
}

/** Describes a txn for the trace. Returns undefined for the start or end of a session. */
function inWords(data) {
  const { txn } = decodeTxn(Buffer.from(data))
  switch (txn.type) {
    case OpCode.create:
    case OpCode.create2:
      return `${txn.body.path}=${textOf(txn.body.data)}`
    case OpCode.setData:
      return `${txn.body.path}=${textOf(txn.body.data)}`
    case OpCode.createSession:
    case OpCode.closeSession:
      return undefined
    case OpCode.error:
      return `refused (${txn.body.err})`
    default:
      return `txn of type ${txn.type}`
  }
}

function textOf(data) {
  return data === null ? '' : Buffer.from(data).toString()
}
