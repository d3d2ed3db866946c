import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Configuration } from '@baton/hadoop'
import { NodeDisk } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'
import { reloadIfChanged } from './reload-configuration.ts'

test('the configuration is loaded again only by force, or when a file changes, appears or is broken', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'baton-reload-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const write = (name, value) =>
    writeFileSync(
      join(directory, name),
      `<configuration><property><name>a</name><value>${value}</value></property></configuration>`,
    )
  const disk = new NodeDisk()
  const reload = reloadIfChanged(disk, onFile =>
    Configuration.load({ directory, disk, env: {}, onFile }),
  )
  write('core-site.xml', 'first')
  await reload()
  expect(await reload()).toBe(await reload())
  expect(await reload()).not.toBe(await reload(true))

  write('core-site.xml', 'changed')
  expect((await reload()).get('a')).toBe('changed')
  write('hdfs-site.xml', 'appeared')
  expect((await reload()).get('a')).toBe('appeared')
  write('hdfs-site.xml', '<')
  await expect(reload()).rejects.toThrow('hdfs-site.xml')
  await expect(reload()).rejects.toThrow('hdfs-site.xml')
})
