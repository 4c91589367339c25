import { join } from "node:path";
import { formatPublicKey } from "../../base/mod.ts";
import { openKeyFile } from "../../dht/network/mod.ts";
import { keysDirectory } from "../../host/home/mod.ts";
import type { KeyPair } from "../../net/identity/mod.ts";
import type { PublicKey } from "../../registry/mod.ts";

/** The key for which authors vouch, made at its first use. It is not the DHT's, with which every service can sign. */
export function hostKey(): KeyPair {
  return openKeyFile(join(keysDirectory(), "host.pem"));
}

/** The public half of `hostKey`, as `cell registry vouch` takes it. */
export function hostKeyText(): PublicKey {
  return formatPublicKey(hostKey().publicKey);
}
