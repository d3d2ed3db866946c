import { describe, expect, test } from 'vitest'
import {
  Configuration,
  configuredHostName,
  nameNodeHostName,
  getNameNodeIds,
  getNameServiceIds,
  httpAddress,
  isAutomaticFailoverEnabled,
  javaAddressText,
  lifelineRpcAddress,
  localIdentity,
  readCallPorts,
  onlyNameServiceId,
  promoteKeys,
  resolveJavaAddressText,
  serviceRpcAddress,
  zkfcAddress,
  zkfcBindAddress,
} from './index.ts'

type Entries = Readonly<Record<string, string>>

const BASE: Entries = {
  'dfs.nameservices': 'c1',
  'dfs.ha.namenodes.c1': 'nn1, nn2',
  'dfs.namenode.rpc-address.c1.nn1': 'host1:8020',
  'dfs.namenode.rpc-address.c1.nn2': 'host2:8021',
}
const conf = (entries: Entries = {}): Configuration =>
  Configuration.fromEntries(Object.entries({ ...BASE, ...entries }))

const HOSTS: Readonly<Record<string, readonly string[]>> = {
  host1: ['10.0.0.1'],
  host2: ['10.0.0.2'],
  localhost: ['::1', '127.0.0.1'],
}
const resolve = async (host: string): Promise<readonly string[]> => {
  const found = HOSTS[host] ?? (/^[0-9.]+$/.test(host) ? [host] : undefined)
  if (found === undefined) throw new Error('unknown')
  return found
}
/**
 * Reverse DNS entries. Two are stale: host2 has another address, and gone.example does not resolve.
 */
const NAMES: Readonly<Record<string, string>> = {
  '127.0.0.1': 'localhost',
  '0:0:0:0:0:0:0:1': 'localhost',
  '10.0.0.8': 'host2',
  '10.0.0.9': 'gone.example',
}
const network = { resolve, reverse: async (ip: string) => NAMES[ip] ?? ip }

describe('nameservices and NameNodes', () => {
  test('the configured lists of nameservice IDs and NameNode IDs are trimmed, and duplicates are removed', () => {
    const found = conf({ 'dfs.nameservices': ' a ,b,,a' })
    expect(getNameServiceIds(found)).toEqual(['a', 'b'])
    expect(getNameNodeIds(conf(), 'c1')).toEqual(['nn1', 'nn2'])
    expect(getNameNodeIds(conf(), 'other')).toEqual([])
  })

  test('the nameservice is selected automatically if there is only one, and otherwise an error asks for -ns', () => {
    expect(onlyNameServiceId(conf())).toBe('c1')
    const two = conf({ 'dfs.nameservices': 'c1,c2' })
    expect(() => onlyNameServiceId(two)).toThrow(
      'Unable to determine the name service ID. This is an HA configuration with multiple name' +
        ' services configured. dfs.nameservices is set to [c1, c2].' +
        ' Please re-run with the -ns option.',
    )
    expect(() => onlyNameServiceId(Configuration.fromEntries([]))).toThrow(/Unable to determine/)
  })
})

describe('the addresses of NameNodes and controllers', () => {
  test('the service RPC address takes precedence over the RPC address', () => {
    expect(serviceRpcAddress(conf(), 'c1', 'nn1')).toEqual({ host: 'host1', port: 8020 })
    const service = conf({ 'dfs.namenode.servicerpc-address.c1.nn1': 'host1:8040' })
    expect(serviceRpcAddress(service, 'c1', 'nn1').port).toBe(8040)
  })

  test('an RPC address without a port gets port 8020', () => {
    for (const text of ['h', 'h:', ' h ', 'hdfs://h/']) {
      const found = conf({ 'dfs.namenode.rpc-address.c1.nn1': text })
      expect(serviceRpcAddress(found, 'c1', 'nn1'), text).toEqual({ host: 'h', port: 8020 })
    }
  })

  test.each([
    ['h:70000', /port 70000.*out of range/],
    ['h:x', /not a valid host:port/],
    [':5', /not a valid host:port/],
    ['a_b:1', /not a host name/],
    ['::1:5', /not a valid host:port/],
    ['', /not a valid host:port/],
  ])(
    'the address "%s" is rejected with an error that names the key and its source',
    (text, message) => {
      const key = 'dfs.namenode.rpc-address.c1.nn1'
      const read = (): unknown => serviceRpcAddress(conf({ [key]: text }), 'c1', 'nn1')
      expect(read).toThrow(message)
      expect(read).toThrow(`${key} = "${text}" (-D)`)
    },
  )

  test('the error for an unknown NameNode lists the configured IDs', () => {
    const text = "Unable to determine service address for namenode 'nn9'"
    expect(() => serviceRpcAddress(conf(), 'c1', 'nn9')).toThrow(
      `${text}\nKnown: nn1, nn2 (dfs.ha.namenodes.c1)`,
    )
    expect(() => serviceRpcAddress(conf(), 'other', 'nn1')).toThrow(
      /namenode 'nn1'\nKnown: nameservice c1 \(dfs\.nameservices\)/,
    )
  })

  test('the lifeline address is read only from the key with both the nameservice and NameNode suffix', () => {
    const key = 'dfs.namenode.lifeline.rpc-address'
    const short = conf({ [key]: 'h:1', [`${key}.c1`]: 'h:2' })
    expect(lifelineRpcAddress(short, 'c1', 'nn1')).toBeUndefined()
    const full = conf({ [`${key}.c1.nn1`]: 'h:3' })
    expect(lifelineRpcAddress(full, 'c1', 'nn1')).toEqual({ host: 'h', port: 3 })
  })

  test("a controller's address is its NameNode's host with the most specific dfs.ha.zkfc.port setting", () => {
    const port = 'dfs.ha.zkfc.port'
    expect(zkfcAddress(conf(), 'c1', 'nn1')).toEqual({ host: 'host1', port: 8019 })
    const all = conf({ [port]: '1', [`${port}.c1`]: '2', [`${port}.c1.nn1`]: '3' })
    expect(zkfcAddress(all, 'c1', 'nn1').port).toBe(3)
    expect(zkfcAddress(all, 'c1', 'nn2').port).toBe(2)
    expect(() => zkfcAddress(conf({ [port]: '65536' }), 'c1', 'nn1')).toThrow(/from 0 to 65535/)
    expect(() => zkfcAddress(conf({ [port]: '-1' }), 'c1', 'nn1')).toThrow(/from 0 to 65535/)
  })

  test('a controller binds to the first host that is set: service RPC bind host, RPC bind host, NameNode host', () => {
    expect(zkfcBindAddress(conf(), 'c1', 'nn1')).toEqual({ host: 'host1', port: 8019 })
    const rpc = { 'dfs.namenode.rpc-bind-host.c1.nn1': '10.0.0.9' }
    expect(zkfcBindAddress(conf(rpc), 'c1', 'nn1').host).toBe('10.0.0.9')
    const service = { ...rpc, 'dfs.namenode.servicerpc-bind-host': '0.0.0.0' }
    expect(zkfcBindAddress(conf(service), 'c1', 'nn1').host).toBe('0.0.0.0')
  })

  test("a wildcard host in the web address is replaced by the NameNode's host", () => {
    expect(httpAddress(conf(), 'c1', 'nn1')).toEqual({ host: 'host1', port: 9870 })
    const own = conf({ 'dfs.namenode.http-address.c1.nn1': 'web:99' })
    expect(httpAddress(own, 'c1', 'nn1')).toEqual({ host: 'web', port: 99 })
  })

  test('automatic failover can be enabled per nameservice, but not per NameNode', () => {
    const key = 'dfs.ha.automatic-failover.enabled'
    expect(isAutomaticFailoverEnabled(conf(), 'c1')).toBe(false)
    expect(isAutomaticFailoverEnabled(conf({ [key]: 'true' }), 'c1')).toBe(true)
    const off = conf({ [key]: 'true', [`${key}.c1`]: 'false' })
    expect(isAutomaticFailoverEnabled(off, 'c1')).toBe(false)
    expect(isAutomaticFailoverEnabled(conf({ [`${key}.c1.nn1`]: 'true' }), 'c1')).toBe(false)
  })
})

describe('copying key.<nameservice>.<namenode> to the plain key with promoteKeys', () => {
  const key = 'dfs.ha.fencing.methods'
  test.each<[Entries, string | undefined]>([
    [{}, undefined],
    [{ [key]: 'all' }, 'all'],
    [{ [key]: 'all', [`${key}.c1`]: 'ns' }, 'ns'],
    [{ [key]: 'all', [`${key}.c1`]: 'ns', [`${key}.c1.nn1`]: 'nn' }, 'nn'],
    [{ [key]: 'all', [`${key}.c1.nn2`]: 'nn' }, 'all'],
    [{ [key]: 'all', [`${key}.nn1`]: 'nn' }, 'all'],
    [{ [key]: 'all', [`${key}.c1.nn1`]: '' }, ''],
  ])(
    'for NameNode nn1 of c1, the settings %j give the key without a suffix the value %s',
    (entries, expected) => {
      expect(promoteKeys(conf(entries), 'c1', 'nn1').get(key)).toBe(expected)
    },
  )

  test('promoteKeys sets the nameservice ID, NameNode ID and fs.defaultFS, and records each source key', () => {
    const promoted = promoteKeys(conf({ 'ha.zookeeper.quorum.c1': 'z:1' }), 'c1', 'nn1')
    expect(promoted.get('dfs.nameservice.id')).toBe('c1')
    expect(promoted.get('dfs.ha.namenode.id')).toBe('nn1')
    expect(promoted.get('fs.defaultFS')).toBe('hdfs://host1:8020')
    expect(promoted.get('ha.zookeeper.quorum')).toBe('z:1')
    expect(promoted.sourceOf('ha.zookeeper.quorum')).toBe('-D, from ha.zookeeper.quorum.c1')
  })

  test('promoteKeys does not copy a key that Hadoop does not allow to be set per NameNode', () => {
    const entries = { 'ha.health-monitor.rpc-timeout.ms.c1.nn1': '5' }
    const promoted = promoteKeys(conf(entries), 'c1', 'nn1')
    expect(promoted.get('ha.health-monitor.rpc-timeout.ms')).toBe('45000')
  })
})

describe('identifying the local NameNode', () => {
  const identity = (entries: Entries, local: readonly string[]): Promise<unknown> =>
    localIdentity(conf(entries), local, resolve)

  test('the local NameNode is the one whose RPC address resolves to an IP address of this machine', async () => {
    const found = await identity({}, ['10.0.0.2', '127.0.0.1'])
    expect(found).toEqual({ nameserviceId: 'c1', namenodeId: 'nn2' })
  })

  test('if dfs.ha.namenode.id is set, the local NameNode is identified without a DNS lookup', async () => {
    const broken = { 'dfs.ha.namenode.id': 'nn1', 'dfs.namenode.rpc-address.c1.nn1': 'nope:1' }
    expect(await identity(broken, [])).toEqual({ nameserviceId: 'c1', namenodeId: 'nn1' })
  })

  const two: Entries = {
    'dfs.nameservices': 'c1,c2',
    'dfs.ha.namenodes.c2': 'nn1,nn3',
    'dfs.namenode.rpc-address.c2.nn1': 'host2:1',
    'dfs.namenode.rpc-address.c2.nn3': 'host2:2',
  }
  test('with two nameservices, the local NameNode is identified whether no ID, its NameNode ID or both IDs are set', async () => {
    expect(await identity(two, ['10.0.0.1'])).toEqual({ nameserviceId: 'c1', namenodeId: 'nn1' })
    const byId = { ...two, 'dfs.ha.namenode.id': 'nn3' }
    expect(await identity(byId, ['10.0.0.2'])).toEqual({ nameserviceId: 'c2', namenodeId: 'nn3' })
    const both = { ...byId, 'dfs.nameservice.id': 'c2' }
    expect(await identity(both, [])).toEqual({ nameserviceId: 'c2', namenodeId: 'nn3' })
  })

  test('if several NameNodes are local, the error asks for the nameservice ID and the NameNode ID', async () => {
    const same = { 'dfs.namenode.rpc-address.c1.nn1': 'host2:1' }
    const expected =
      /Configuration has multiple addresses that match local node's address.*dfs\.ha\.namenode\.id/
    await expect(identity(same, ['10.0.0.2'])).rejects.toThrow(expected)
    const loopback = {
      'dfs.namenode.rpc-address.c1.nn1': '127.0.0.1:1',
      'dfs.namenode.rpc-address.c1.nn2': 'localhost:2',
    }
    await expect(identity(loopback, [])).rejects.toThrow(expected)
  })

  test('if two keys spell the nameservice ID differently, the error points out the difference', async () => {
    const text =
      'dfs.nameservices names "c11", but the files have dfs.ha.namenodes.c1:' +
      ' one of the two is misspelt'
    const misspelt = { 'dfs.nameservices': 'c11' }
    await expect(identity(misspelt, ['10.0.0.1'])).rejects.toThrow(
      `HA is not enabled for this namenode.\n${text}`,
    )
    expect(() => serviceRpcAddress(conf(misspelt), 'c11', 'nn1')).toThrow(`'nn1'\n${text}`)
  })

  test('if the key of an RPC address is misspelled, the error reports the address as not set', async () => {
    const { 'dfs.namenode.rpc-address.c1.nn2': address = '', ...rest } = BASE
    const entries = { ...rest, 'dfs.namenode.rpc-adress.c1.nn2': address }
    const misspelt = Configuration.fromEntries(Object.entries(entries))
    await expect(localIdentity(misspelt, ['10.0.0.1'], resolve)).rejects.toThrow(
      /are needed, found 1; not set: dfs\.namenode\.rpc-address\.c1\.nn2$/,
    )
  })

  test('identifying the local NameNode fails if no address is local, an ID is unknown, HA is off or no nameservice is set', async () => {
    await expect(identity({}, ['10.9.9.9'])).rejects.toThrow(
      /You may run zkfc on the node other than namenode/,
    )
    await expect(identity({ 'dfs.ha.namenode.id': 'nn9' }, [])).rejects.toThrow(
      'dfs.ha.namenode.id = "nn9" (-D): not among dfs.ha.namenodes.c1 (nn1, nn2)',
    )
    await expect(identity({ 'dfs.ha.namenodes.c1': 'nn1' }, ['10.0.0.1'])).rejects.toThrow(
      /HA is not enabled for this namenode\./,
    )
    await expect(identity({ 'dfs.nameservice.id': 'nope' }, [])).rejects.toThrow(
      /dfs\.nameservice\.id = "nope" .*not among dfs\.nameservices \(c1\)/,
    )
    await expect(identity({ 'dfs.nameservices': ' ' }, [])).rejects.toThrow(/dfs\.nameservices/)
  })
})

describe('host names and addresses formatted as in Java', () => {
  test('an IP literal is replaced by its reverse DNS name, and a host name is kept', async () => {
    expect(await configuredHostName({ host: '127.0.0.1' }, network)).toBe('localhost')
    const keeps = { getBoolean: () => false }
    expect(await nameNodeHostName(keeps, { host: '127.0.0.1' }, network)).toBe('127.0.0.1')
    expect(await configuredHostName({ host: '10.0.0.1' }, network)).toBe('10.0.0.1')
    expect(await configuredHostName({ host: 'Host1.Example' }, network)).toBe('Host1.Example')
    expect(await configuredHostName({ host: '0:0:0:0:0:0:0:1' }, network)).toBe('localhost')
    expect(await configuredHostName({ host: 'fd00::5' }, network)).toBe('fd00:0:0:0:0:0:0:5')
  })

  test.each(['10.0.0.8', '10.0.0.9'])(
    'the address %s is kept as an IP literal if its reverse DNS name does not resolve back to it',
    async host => {
      expect(await configuredHostName({ host }, network)).toBe(host)
      const address = { host, port: 8020 }
      const text = await resolveJavaAddressText(address, network, { named: true })
      expect(text).toBe(`${host}/${host}:8020`)
    },
  )

  test.each([
    ['localhost', '127.0.0.1', 'localhost/127.0.0.1:8020'],
    [undefined, '127.0.0.1', '/127.0.0.1:8020'],
    ['192.0.2.7', '192.0.2.7', '192.0.2.7/192.0.2.7:8020'],
    ['h', undefined, 'h/<unresolved>:8020'],
    [undefined, '::1', '/[0:0:0:0:0:0:0:1]:8020'],
    ['v6', 'fe80::a:0:1%eth0', 'v6/[fe80:0:0:0:0:a:0:1]:8020'],
    [undefined, '::ffff:1.2.3.4', '/[0:0:0:0:0:ffff:102:304]:8020'],
  ])('the host %s with the address %s is printed as %s', (name, ip, expected) => {
    expect(javaAddressText(name, ip, 8020)).toBe(expected)
  })

  test('an address is formatted as in Java, both with and without a reverse DNS lookup', async () => {
    const text = (host: string, named: boolean): Promise<string> =>
      resolveJavaAddressText({ host, port: 1 }, network, { named })
    expect(await text('127.0.0.1', false)).toBe('/127.0.0.1:1')
    expect(await text('127.0.0.1', true)).toBe('localhost/127.0.0.1:1')
    expect(await text('localhost', false)).toBe('localhost/127.0.0.1:1')
    expect(await text('nope', true)).toBe('nope/<unresolved>:1')
  })
})

test('a NameNode accepts changes at all its ports but the lifeline port', () => {
  const conf = Configuration.fromEntries([
    ['dfs.namenode.rpc-address.ns.nn1', 'a:8020'],
    ['dfs.namenode.rpc-address.auxiliary-ports', '8030, 8031'],
    ['dfs.namenode.servicerpc-address.ns.nn1', 'a:8022'],
    ['dfs.namenode.lifeline.rpc-address.ns.nn1', 'a:8050'],
    ['dfs.namenode.https-address.ns.nn1', 'a:50470'],
    ['dfs.http.policy', 'HTTP_AND_HTTPS'],
  ])
  expect(readCallPorts(conf, { nameserviceId: 'ns', namenodeId: 'nn1' })).toEqual({
    ofClients: [8020, 8030, 8031],
    others: [8022, 9870, 50470],
  })
})
