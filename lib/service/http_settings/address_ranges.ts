import type { BlockList } from "node:net";

/** A set of IP addresses. It has an IPv4 address also in its IPv4-mapped IPv6 form. */
export class AddressRanges {
  /** Undefined if there are no ranges. */
  readonly #list: BlockList | undefined;

  /** Each range is an IP address or a CIDR block. */
  constructor(ranges: readonly string[]) {
    if (ranges.length === 0) return;
    // An import of node:net would cost every service instance 1 MB.
    this.#list = new (process.getBuiltinModule("node:net").BlockList)();
    for (const [address = "", bits] of ranges.map((range) => range.split("/"))) {
      if (bits === undefined) this.#list.addAddress(address, familyOf(address));
      else this.#list.addSubnet(address, Number(bits), familyOf(address));
    }
  }

  /** False for any text that is not an address. */
  has(address: string): boolean {
    return this.#list?.check(address, familyOf(address)) === true;
  }
}

function familyOf(address: string): "ipv4" | "ipv6" {
  return address.includes(":") ? "ipv6" : "ipv4";
}
