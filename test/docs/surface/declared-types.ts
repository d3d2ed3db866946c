import { join, relative } from 'node:path'
import ts from 'typescript'
import { LIBRARIES } from '../../../packages/cli/bundle/entry-points.mjs'
import { DECLARATIONS } from '../../../packages/diagnosis/src/core/status/rules/index.ts'
import { ROOT } from '../../support/paths.ts'

/*
 * Finds the library's exports and the fields of Baton's JSON output in the TypeScript types of the
 * sources. Running the program would not find them all, because an optional field appears only in
 * the rare situation that sets it.
 */

/**
 * The source files below `packages` that print JSON for users. The keys are the names that
 * public-surface.txt uses for these outputs.
 */
const JSON_SOURCES = {
  'bug-report': 'cli/src/bug-report/bug-report',
  'fence-test': 'cli/src/fence/test-report',
  check: 'cli/src/check/check',
  demo: 'cli/src/shared/reports/demo-report',
  ensemble: 'cli/src/ensemble/',
  haadmin: 'cli/src/haadmin/',
  'history,explain': 'cli/src/history/',
  init: 'cli/src/init/init.ts',
  journal: 'cli/src/journal/',
  'pause,resume,retry': 'cli/src/pause/',
  server: 'cli/src/server/data/',
  snapshot: 'cli/src/snapshot/',
  status: 'cli/src/status/',
  switchover: 'cli/src/switchover/',
  txnlog: 'cli/src/txnlog/',
  zkcli: 'cli/src/zkcli/',
  event: 'zkfc/src/history/event-file',
  notification: 'notifications/src/notify/',
}

/**
 * For each command that prints findings, the source folder with the rules that produce those
 * findings.
 */
const RULE_SOURCES = {
  check: 'diagnosis/src/core/check/',
  status: 'diagnosis/src/core/status/',
  switchover: 'diagnosis/src/core/switchover/',
}

/** Lists the status rules that `baton check` shows. */
function listKeptInCheck() {
  const member = { address: 'host:1', mode: null, faults: ['diskFull'] }
  const status = { coordinationServers: [member], journalNodes: [member] }
  return DECLARATIONS.flatMap(({ name, check }) => {
    const finding = { severity: 'warning', subjects: [{ kind: 'journalnode', id: member.address }] }
    const shown = typeof check === 'function' ? check(finding, status) : check
    return shown === false ? [] : name
  })
}

const VAGUE_RETURN_TYPE = '): object {'

export class DeclaredTypes {
  #program
  #checker

  constructor() {
    const { config } = ts.readConfigFile(join(ROOT, 'packages/tsconfig.base.json'), ts.sys.readFile)
    const { options } = ts.convertCompilerOptionsFromJson(config.compilerOptions, ROOT)
    const entryPoints = ['packages/cli/src/bin.ts', ...Object.values(LIBRARIES)]
    const host = ts.createCompilerHost(options)
    // Removes vague return types from the sources as they are read, so that the compiler infers the
    // fields that each function really returns.
    host.readFile = file =>
      file.includes('/packages/cli/src/')
        ? ts.sys.readFile(file)?.replaceAll(VAGUE_RETURN_TYPE, ') {')
        : ts.sys.readFile(file)
    const roots = entryPoints.map(file => join(ROOT, file))
    const typeRoots = [join(ROOT, 'node_modules/@types')]
    this.#program = ts.createProgram(roots, { ...options, typeRoots }, host)
    this.#checker = this.#program.getTypeChecker()
  }

  /** Lists the exported values and types of the libraries, and their public members. */
  libraryExports() {
    const checker = this.#checker
    return Object.entries(LIBRARIES).flatMap(([library, file]) => {
      const module = checker.getSymbolAtLocation(this.#program.getSourceFile(join(ROOT, file)))
      return checker.getExportsOfModule(module).flatMap(exported => {
        const isAlias = exported.flags & ts.SymbolFlags.Alias
        const symbol = isAlias ? checker.getAliasedSymbol(exported) : exported
        const types = [checker.getDeclaredTypeOfSymbol(symbol)]
        const isTypeOnly = exported.declarations.some(ts.isTypeOnlyExportDeclaration)
        if (!isTypeOnly) types.push(checker.getTypeOfSymbol(symbol))
        const members = types.flatMap(type => this.#publicProperties(type))
        const entry = `export baton-ha/${library} ${exported.name}`
        return [entry, ...members.map(({ name }) => `${entry}.${name}`)]
      })
    })
  }

  /**
   * Lists each field of the JSON outputs by its `jq` path. If a field has a fixed set of values,
   * these are listed too.
   */
  jsonFields() {
    return Object.entries(JSON_SOURCES).flatMap(([name, prefix]) =>
      this.#sourcesBelow(prefix)
        .flatMap(file => this.#printedTypes(file))
        .flatMap(type => this.#paths(type, '', []))
        .map(path => `json ${name} ${path}`),
    )
  }

  /**
   * Lists the finding codes, which are the values of the field `rule`. They are read from the
   * sources, because the field's type does not say which command has a rule. `baton check` also has
   * the codes of the status rules that declare so, some under another name (`as`).
   */
  findingCodes() {
    const find = (prefix, fields) =>
      this.#sourcesBelow(prefix).flatMap(
        ({ text }) => text.match(RegExp(`(?<=\\b(?:${fields}): ')[a-z0-9-]+(?=')`, 'g')) ?? [],
      )
    const own = Object.entries(RULE_SOURCES).flatMap(([command, prefix]) =>
      find(prefix, 'name|rule').map(code => `finding ${command} ${code}`),
    )
    const repeated = [...listKeptInCheck(), ...find(RULE_SOURCES.status, 'as')]
    return [...own, ...repeated.map(code => `finding check ${code}`)]
  }

  #sourcesBelow(prefix) {
    return this.#program
      .getSourceFiles()
      .filter(({ fileName }) => relative(join(ROOT, 'packages'), fileName).startsWith(prefix))
  }

  #printedTypes(node) {
    const found = []
    const printed = printedValue(node)
    if (printed !== undefined) found.push(this.#checker.getTypeAtLocation(printed))
    ts.forEachChild(node, child => void found.push(...this.#printedTypes(child)))
    return found
  }

  #paths(type, path, parents) {
    const checker = this.#checker
    // `findingCodes` lists the names of the rules.
    if (path.endsWith('.rule')) return []
    if (type.isUnion()) return type.types.flatMap(one => this.#paths(one, path, parents))
    if (type.isStringLiteral()) return [`${path} = ${type.value}`]
    const hasFields = type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection)
    if (!hasFields || parents.includes(type)) return []
    const below = (child, step) => this.#paths(child, path + step, [...parents, type])
    const elements = type.getNumberIndexType() ?? type.getStringIndexType()
    if (elements !== undefined) return below(elements, '[]')
    return this.#publicProperties(type).flatMap(property => {
      const step = `.${property.name}`
      return [path + step, ...below(checker.getTypeOfSymbol(property), step)]
    })
  }

  /**
   * Returns the public properties of a type. It leaves out private and `@internal` members, and the
   * members that JavaScript or Node.js declares.
   */
  #publicProperties(type) {
    const hidden = ts.ModifierFlags.Private | ts.ModifierFlags.Protected
    const isPublic = declaration =>
      !declaration.getSourceFile().isDeclarationFile &&
      !ts.getJSDocTags(declaration).some(({ tagName }) => tagName.text === 'internal') &&
      !(ts.getCombinedModifierFlags(declaration) & hidden)
    return this.#checker
      .getPropertiesOfType(type)
      .filter(({ name }) => !/^(#|__|prototype$)/.test(name))
      .filter(({ declarations = [] }) => declarations.every(isPublic))
  }
}

/**
 * If the syntax node `node` prints a value as JSON, returns the expression for that value.
 * Otherwise returns undefined.
 */
function printedValue(node) {
  // A command of zkcli returns `{ text, data }`, and its shell prints `data`.
  if (ts.isObjectLiteralExpression(node) && node.getSourceFile().fileName.includes('/zkcli/')) {
    const property = wanted => node.properties.find(({ name }) => name?.getText() === wanted)
    return property('text') && property('data')?.name
  }
  if (!ts.isCallExpression(node)) return undefined
  const callee = node.expression.getText()
  if (callee === 'printJson') return node.arguments[1]
  // Skip a `JSON.stringify` whose result is returned directly. Code that prints JSON always appends
  // a newline first, so such a result is used only for comparing values.
  const [value] = node.arguments
  const isOutput = callee === 'JSON.stringify' && !ts.isReturnStatement(node.parent)
  return isOutput ? value : undefined
}
