/*
 * A lint rule against code that recognizes a message by its words, because a change of wording would
 * then change the behavior. It finds regular expressions, comparisons and searches with a phrase,
 * also if the phrase is a constant of the same file.
 */
const PHRASE = /[a-z]{2} [a-z$]|[a-z]{2} $/i
const SEARCHES = new Set(['includes', 'startsWith', 'endsWith', 'indexOf'])
const message =
  'Do not branch on the words of a message: give it a typed cause. ' +
  "A parser of another program's messages belongs in PARSERS in .oxlint.config.mjs."

export const noSentenceMatching = {
  create({ report }) {
    const constants = new Map()
    const textOf = node => {
      if (node?.type === 'Identifier') return constants.get(node.name) ?? ''
      if (node?.type === 'TemplateLiteral') return node.quasis.map(one => one.value.raw).join('$')
      return typeof node?.value === 'string' ? node.value : ''
    }
    const check = node => {
      if (PHRASE.test(textOf(node))) report({ node, message })
    }
    return {
      Program({ body }) {
        const declared = body.flatMap(one => (one.declaration ?? one).declarations ?? [])
        for (const { id, init } of declared) constants.set(id.name, textOf(init))
      },
      Literal(node) {
        if (PHRASE.test(node.regex?.pattern ?? '')) report({ node, message })
      },
      BinaryExpression({ operator, left, right }) {
        if (operator === '===' || operator === '!==') [left, right].forEach(check)
      },
      SwitchCase: ({ test }) => check(test),
      CallExpression({ callee, arguments: [first] }) {
        if (SEARCHES.has(callee.property?.name)) check(first)
      },
    }
  },
}
