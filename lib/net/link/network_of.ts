/**
 * Returns the key by which an address is limited: the IPv4 address itself, or the /64 of an IPv6 address, which belongs
 * to one customer.
 */
export function networkOf(address: string): string {
  if (!address.includes(":")) return address;
  const [head = "", tail] = address.replace(/%.*$/, "").split("::");
  const groups = head === "" ? [] : head.split(":");
  if (tail !== undefined) {
    const behind = tail === "" ? 0 : tail.split(":").length;
    while (groups.length + behind < 8) groups.push("0");
    groups.push(...tail.split(":"));
  }
  return groups.slice(0, 4).map((group) => parseInt(group || "0", 16).toString(16)).join(":");
}
