/*
 * A lint rule against spreading a list into arguments. Each argument takes room on the stack, so
 * such a call throws a RangeError once the list has grown to about 120,000 items. A rule cannot know
 * which lists stay short, so it allows only a rest parameter, which was on the stack before.
 */
const MESSAGE =
  'A long list overflows the stack when it is spread into arguments. Use `maxOf` or `minOf` of' +
  ' @baton/runtime, a loop, or a parameter that takes the list.'

/** True if a function around `node` has a rest parameter of this name. */
function isRestParameter(node, name) {
  if (!node) return false
  const last = node.params?.at?.(-1)
  if (last?.type === 'RestElement' && last.argument.name === name) return true
  return isRestParameter(node.parent, name)
}

export const noSpreadArguments = {
  create({ report }) {
    const check = call => {
      for (const node of call.arguments) {
        if (node.type !== 'SpreadElement') continue
        const { type, name } = node.argument
        if (type !== 'Identifier' || !isRestParameter(call, name))
          report({ node, message: MESSAGE })
      }
    }
    return { CallExpression: check, NewExpression: check }
  },
}
