/*
 * A lint rule against a cluster command that is written as plain text. Such a command never gets the
 * reader's nameservice, configuration and account, so it can act on the wrong cluster.
 */

/** These commands refuse to run in a federation unless they know their nameservice. */
const ON_ONE = ['switchover', 'pause', 'resume', 'retry', 'haadmin', 'client-config', 'fence test']
const ON_ANY = ['status', 'check', 'history', 'explain', 'console', 'journal']
const WITHOUT_NS = ['drill', 'ok-to-stop']

/** Commands that start a daemon or change its directories must use the files of the daemon's host. */
const PLAIN = new RegExp(
  [
    `baton (?:${[...ON_ONE, ...ON_ANY, ...WITHOUT_NS].join('|')})(?![\\w-])`,
    '(?:baton|hdfs) zkfc -formatZK',
    'hdfs (?:dfsadmin|dfs -|fsck (?:/|-fs))',
    'sudo -u hdfs ',
  ]
    .map(command => `(?<![\\w/-])${command}`)
    .join('|'),
)

export const noPlainClusterCommands = {
  create({ report }) {
    const checkText = (node, text) => {
      const [found] = PLAIN.exec(text) ?? []
      if (found === undefined) return
      const message = `Build "${found}" with a function of hadoop/src/conf/cluster-commands.ts.`
      report({ node, message })
    }
    const checkBuilder = node => {
      const subcommand = node.arguments[0]?.value
      if (node.callee.name === 'batonCmd' && ON_ONE.includes(subcommand))
        report({ node, message: `${subcommand} needs a nameservice: use batonCmdOnOne.` })
    }
    return {
      Literal: node => typeof node.value === 'string' && checkText(node, node.value),
      TemplateElement: node => checkText(node, node.value.raw),
      CallExpression: checkBuilder,
    }
  },
}
