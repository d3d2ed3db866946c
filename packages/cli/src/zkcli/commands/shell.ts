/** The zkcli commands that control the shell itself. */
import { BUILD } from '@baton/runtime'
import { versionText } from '../../shared/about.ts'
import type { CommandTable } from '../shell-command.ts'
import { parseNumber } from '../arguments.ts'

const SHOWN_MAX = 11

export const SHELL_COMMANDS: CommandTable = {
  connect: {
    help: 'open a new session, by default with the same servers',
    usage: '[servers]',
    run: (context, { args: [connectString] }) => context.connect(connectString),
  },
  close: {
    help: 'close the session, which deletes its ephemeral znodes',
    run: context => context.close(),
  },
  history: {
    help: `show the last ${SHOWN_MAX} lines`,
    run({ history }) {
      const lines = history.map((line, index) => ({ index, line })).slice(-SHOWN_MAX)
      return { text: lines.map(({ index, line }) => `${index} - ${line}\n`).join(''), data: lines }
    },
  },
  redo: {
    help: 'run a line of the history again',
    usage: 'number',
    run: (context, { args: [number = ''] }) => context.redo(parseNumber(number, 'redo', 0)),
  },
  printwatches: {
    help: 'turn the printing of watch events on or off',
    usage: '[on|off]',
    run(context, { args: [wanted] }) {
      if (wanted !== undefined) {
        context.printsWatches = wanted === 'on'
        return
      }
      const state = context.printsWatches ? 'on' : 'off'
      return { text: `printwatches is ${state}\n`, data: { printwatches: context.printsWatches } }
    },
  },
  version: {
    help: 'show the version of this program',
    run: () => ({ text: `Baton CLI version: ${versionText(BUILD)}\n`, data: BUILD }),
  },
  quit: {
    help: 'end the session and the shell',
    run: context => context.quit(),
  },
  exit: {
    help: 'the same as quit',
    run: context => context.quit(),
  },
}
