/**
 * Returns `target` with hooks around some of its methods and handlers (such as `onData`). All other
 * members stay as they are, also those that the interface gains later.
 *
 * A hook is called as `hook(proceed, ...args)`. `proceed()` makes the original call with all its
 * arguments, so a hook cannot drop one. `proceed({ 1: value })` replaces the argument at that index.
 */
export function intercept(target, hooks) {
  const functions = new Map()
  const hooked = (name, original) =>
    Object.hasOwn(hooks, name)
      ? (...args) => hooks[name](changes => original(...Object.assign(args, changes)), ...args)
      : original
  return new Proxy(target, {
    get(_, name) {
      const value = target[name]
      if (typeof value !== 'function') return value
      if (!functions.has(name)) functions.set(name, hooked(name, value.bind(target)))
      return functions.get(name)
    },
    set(_, name, handler) {
      functions.set(name, handler)
      return Reflect.set(target, name, hooked(name, handler))
    },
  })
}
