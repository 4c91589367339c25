import { execFileSync } from "node:child_process";
import { noteMissing, skipsWithout } from "../../lib/base/testing/mod.ts";

/** The start of names for network namespaces that no other test and no other program uses. */
export function uniqueNamespacePrefix(): string {
  return `celltest-${process.pid}-${Math.random().toString(36).slice(2, 6)}`;
}

/** Why this process cannot make networks of its own; undefined when it can. For root with CI=true it throws instead. */
export function whyNoLan(): string | undefined {
  if (process.geteuid?.() !== 0) {
    noteMissing("root (for network namespaces)");
    return "network namespaces need root";
  }
  if (Bun.which("ip") === null) return excuse("ip", "ip is not installed");
  const probe = `${uniqueNamespacePrefix()}-probe`;
  try {
    ip("netns", "add", probe);
    ip("netns", "del", probe);
    return undefined;
  } catch (error) {
    return excuse(
      "network namespaces",
      `network namespaces cannot be made here: ${(error as Error).message.split("\n")[0]}`,
    );
  }
}

/** Why this process cannot make a router; undefined when it can. For root with CI=true it throws instead. */
export function whyNoRouter(): string | undefined {
  return whyNoLan() ?? (Bun.which("nft") === null ? excuse("nft", "nft is not installed") : undefined);
}

/** Returns `why` if tests may be skipped for the lack of `need`, and throws it otherwise. */
export function excuse(need: string, why: string): string {
  if (!skipsWithout(need)) throw new Error(`tests with networks of their own have to run: ${why}`);
  return why;
}

/** Runs ip(8). Throws with its error message. */
export function ip(...args: string[]): void {
  execFileSync("ip", args, { stdio: ["ignore", "ignore", "pipe"] });
}

/** Runs several commands of ip(8) in a namespace. */
export function ipBatch(namespace: string, commands: readonly string[]): void {
  const input = `${commands.join("\n")}\n`;
  execFileSync("ip", ["-n", namespace, "-batch", "-"], { input, stdio: ["pipe", "ignore", "pipe"] });
}

/** Loads rules of nftables in a namespace. */
export function nft(namespace: string, rules: string): void {
  execFileSync("ip", ["netns", "exec", namespace, "nft", "-f", "-"], { input: `${rules}\n` });
}

/** Makes a namespace pass IPv4 packets on. */
export function enableForwarding(namespace: string): void {
  ip("netns", "exec", namespace, "sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward");
}

/** Lets every user of a namespace listen on the ports from 53 on. */
export function allowLowPorts(namespace: string): void {
  ip("netns", "exec", namespace, "sh", "-c", "echo 53 > /proc/sys/net/ipv4/ip_unprivileged_port_start");
}
