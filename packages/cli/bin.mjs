#!/usr/bin/env node
// This file exists before anything is built, so that npm can link `baton` during the install.
import { existsSync } from 'node:fs'

const program = new URL('./dist/program/bin.js', import.meta.url)
if (existsSync(program)) await import(program.href)
else {
  process.stderr.write(
    'Baton is not built yet: run npm ci && npm run build in its checkout;\n' +
      'where npm installed it from git, install it again without --ignore-scripts\n',
  )
  process.exitCode = 1
}
