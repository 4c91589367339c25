import type { PublicKey } from "../../registry/mod.ts";
import { packageManifest, packageSchema } from "../../package/mod.ts";
import { finishSchema, type Schema } from "../../schema/mod.ts";
import { withoutProxyMethods } from "../../service/proxy_protocol/mod.ts";

/** An author's service that this machine answers for. */
export interface Offer {
  readonly authority: PublicKey;
  /** The name in the author's history. */
  readonly service: string;
  /** The name of the deployed service that gets the calls. */
  readonly localService: string;
}

/** Returns `ed25519:KEY/SERVICE`. */
export function openNameOf({ authority, service }: Pick<Offer, "authority" | "service">): string {
  return `${authority}/${service}`;
}

/** The key in the DHT under which the hosts of `ed25519:KEY/SERVICE` announce their ports. */
export function announcedKeyOf(name: string): string {
  return `open:${name}`;
}

/** The methods of a package that strangers may call: no HTTP, TCP, event handler or schedule. Throws like `packageSchema`. */
export async function offeredSchema(sha256: string): Promise<Schema> {
  const schema = withoutProxyMethods(await packageSchema(sha256));
  const { handles = {} } = packageManifest(sha256).events ?? {};
  const methods = Object.entries(schema.methods).filter(([name]) => !Object.hasOwn(handles, name));
  return finishSchema({
    ...schema,
    methods: Object.fromEntries(methods.map(([name, { gene: _, ...rest }]) => [name, rest])),
  });
}
