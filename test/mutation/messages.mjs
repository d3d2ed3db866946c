/**
 * A plugin that makes Stryker leave the texts of messages alone. A string counts as a message if it
 * has a space beside a word. Names of states, such as 'frozen', have none, so they are changed.
 */
function shouldIgnore({ node }) {
  const text =
    node.type === 'StringLiteral' ? node.value : node.quasis?.map(part => part.value.raw).join('x')
  return /\w | \w/.test(text ?? '') ? 'the text of a message' : undefined
}

export const strykerPlugins = [{ kind: 'Ignore', name: 'messages', value: { shouldIgnore } }]
