import { BlockList, isIPv6 } from 'node:net'
import { networkInterfaces } from 'node:os'

/** Returns the networks of this host's interfaces that contain `ip`, as in `10.0.0.5/24`. */
export function attachedNetworksOf(ip: string): readonly string[] {
  const familyOf = (address: string) => (isIPv6(address) ? 'ipv6' : 'ipv4')
  return Object.values(networkInterfaces())
    .flatMap(entries => entries?.flatMap(({ cidr }) => cidr ?? []) ?? [])
    .filter(cidr => {
      const [address = '', bits] = cidr.split('/')
      const network = new BlockList()
      network.addSubnet(address, Number(bits), familyOf(address))
      return network.check(ip, familyOf(ip))
    })
}
