import { parseBoolean } from "../../base/mod.ts";
import type { NodeSettings } from "../../host/home/mod.ts";
import type { LocalServices } from "./local_services.ts";

/** Whether this node's gateway is set to be public, by an option of its deploy or else by `node.toml`. */
export function hasPublicGateway(local: LocalServices, settings: NodeSettings): boolean {
  const option = local.supervisor.deployed.get("gateway")?.releases.at(-1)?.env["GATEWAY_PUBLIC"];
  return (option === undefined ? settings.gateway?.isPublic : parseBoolean(option)) === true;
}
