/**
 * The library entry points of `baton-ha`: each name in `exports` of package.json, with its source.
 */
export const LIBRARIES = {
  client: 'packages/client/src/node/index.ts',
  recipes: 'packages/recipes/src/index.ts',
  testing: 'packages/demo/src/node/testing/index.ts',
}
