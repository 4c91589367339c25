import { CellError } from "../../base/mod.ts";
import { type History, openReleasesOf, type PublicKey } from "../../registry/mod.ts";
import type { SampleTerms } from "../../service/agent_api/mod.ts";
import { networkOfHost } from "../../service/open_port/mod.ts";
import { offeredSchema, openNameOf } from "../host/mod.ts";
import { droppedHostsOf, storeDrop } from "./dropped_hosts.ts";

/** A lent service that this machine keeps for samples. */
export interface Sampler {
  readonly localService: string;
  readonly package: string;
}

/** Returns the terms under which any host may answer; undefined unless the author allows that for the sampler's package. */
export async function samplingOf(
  history: History,
  service: string,
  { localService, package: sha256 }: Sampler,
  announced: readonly string[],
): Promise<SampleTerms | undefined> {
  const release = openReleasesOf(history, service).findLast((one) => one.package === sha256);
  if (release?.open?.anyHost !== true) return undefined;
  const dropped = droppedHostsOf(openNameOf(release), Date.now());
  return {
    service: localService,
    package: sha256,
    schema: JSON.stringify(await offeredSchema(sha256)),
    addresses: announced.filter((address) => !dropped.some(({ network }) => network === networkOfHost(address))),
    dropped: dropped.map(({ key }) => key),
  };
}

/** Records that a host's answer has differed from a sample. Throws INVALID_ARGUMENT. */
export function dropHost(authority: PublicKey, service: string, key: PublicKey, address: string): void {
  if (!/^[\w.:%[\]]{1,64}:\d+(\/\w{8})?$/.test(address)) {
    throw new CellError("INVALID_ARGUMENT", "dropping a host: expected its address as HOST:PORT or HOST:PORT/GUEST");
  }
  storeDrop({ name: openNameOf({ authority, service }), key, network: networkOfHost(address), atMs: Date.now() });
}
