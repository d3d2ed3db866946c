/*
 * The commands of a scenario of JournalNodes (jn1, jn2, jn3) and writers (nn1, nn2 ...):
 *
 *   tell jn1 jn3               print the disk writes and answers of these nodes; `tell calls`: what
 *                              writers send; `tell nothing`
 *   start jn1 jn2              kill jn1     wipe jn1     crash jn1 jn2: power fails
 *   crash jn1 before append    crash before (or `after`) that storage operation
 *   crash jn1 at rename paxos  crash before that disk step, on a path that contains that text
 *   fail jn1 sync edits_       the next such step of the disk ends with EIO
 *   shorten jn1 5-6            truncate the in-progress segment that starts at 5 after txid 6
 *   cut nn1 jn1    cut jn1 jn2     heal nn1 jn1     heal: all
 *   nn1 format | recover | begin | write 3 | finalize | close
 *   nn1 write 3 &              continue without waiting for the answer
 *   nn1 wrongly begin          try a wrong first op, then edits before the start op is acknowledged
 *   stop nn1 8s                suspend the process for this long while the others keep running
 *   run 2s
 *   show epochs | segments
 */
import { QuorumError } from '@baton/journal'
import { parseMs } from '../parse-ms.ts'
import { JournalScenarioWorld } from './journal-scenario-world.ts'

/**
 * How long a scenario waits for the result of a writer's command. It is longer than every timeout
 * of the writer.
 */
const ANSWER_MS = 10_000

export function openJournal() {
  const scene = new JournalScenarioWorld()
  const { told, narrator, world } = scene
  const { sim } = world
  const commands = {
    tell: words => {
      const [what] = words
      if (what !== 'calls') narrator.nodes = new Set(what === 'nothing' ? [] : words)
      if (what === 'calls' || what === 'nothing') narrator.tellsCalls = what === 'calls'
    },
    start: async nodes => {
      for (const node of nodes) scene.start(node)
      await sim.runFor(100)
    },
    kill: ([node]) => settle(() => world.nodes.get(node).process?.kill()),
    wipe: ([node]) => world.loseDisk(node),
    crash: ([node, when, what, path]) =>
      settle(() => {
        if (when === 'at') scene.crashAt(node, what, path)
        else if (when === 'before' || when === 'after') scene.trap(node, when, what)
        else for (const name of [node, when, what]) if (name) world.host(name).crash()
      }),
    fail: ([node, kind, pathPart]) =>
      world.host(node).disk.fail({ code: 'EIO', kinds: [kind], pathPart, times: 1 }),
    shorten: ([node, range]) => scene.shorten(node, ...range.split('-').map(Number)),
    cut: ([a, b]) => sim.network.cut(a, b),
    heal: ([a, b]) => (a === undefined ? sim.network.healAll() : sim.network.heal(a, b)),
    stop: ([name, time]) => scene.stop(name, parseMs(time)),
    run: ([time]) => sim.runFor(parseMs(time)),
    show: ([what]) => {
      for (const node of world.names) told.push(`${node}: ${SHOWS[what](scene, node)}`)
    },
    'nn#': (words, name) => work(scene, name, words),
  }
  const settle = async run => {
    run()
    await sim.runFor(0)
  }
  return { told, commands, dispose: () => world.dispose() }
}

const SHOWS = {
  segments: (scene, node) => scene.segments(node).join('; ') || 'no segment',
  epochs: (scene, node) => {
    const promised = scene.epoch(node, 'last-promised-epoch')
    return `promised epoch ${promised}, writer's epoch ${scene.epoch(node, 'last-writer-epoch')}`
  },
}

const WORK = {
  format: writer => writer.format(),
  recover: writer => writer.recover(1),
  begin: writer => writer.begin(),
  wrongly: writer => writer.begin(true),
  write: (writer, [txns]) => writer.write(Number(txns)),
  finalize: writer => writer.finalize(),
}

async function work(scene, name, [verb, ...words]) {
  const { told, world } = scene
  const { sim } = world
  if (verb === 'close') return scene.forget(name)
  const writer = await scene.writer(name)
  let isOver = false
  const onFailed = error => {
    isOver = true
    if (!(error instanceof QuorumError)) return sim.fail(name, error)
    told.push(`${name}: FAILS to ${verb}: ${error.kind}: ${inOneLine(error.message)}`)
  }
  scene.inTurnOf(name, () => {
    WORK[verb](writer, words).then(() => (isOver = true), onFailed)
  })
  if (words.at(-1) === '&') return
  const endMs = sim.now + ANSWER_MS
  await sim.runUntil(() => isOver || sim.now >= endMs)
  if (!isOver) told.push(`${name}: no answer yet to ${verb}`)
  // The command ends when a majority has answered. Run a little longer, so that the remaining
  // JournalNodes answer too.
  await sim.runFor(50)
}

function inOneLine(text) {
  const lines = text.split('\n').map(line => line.trim().replace(/ ; journal id: \w+$/, ''))
  return lines.join(' | ')
}
