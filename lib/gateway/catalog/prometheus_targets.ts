import { formatAddress } from "../../base/mod.ts";
import { GATEWAYS_SERVICE, type Listing, statusOf } from "./service_listing.ts";

/** The path of Prometheus's HTTP discovery, on both HTTP listeners. */
export const TARGETS_PATH = "/sd/prometheus";

/** A group of targets, as `http_sd_configs` and `file_sd_configs` read it. */
export interface TargetGroup {
  readonly targets: readonly string[];
  readonly labels: Record<string, string>;
}

/** Returns one target group per gateway. Unhealthy gateways are included, so that Prometheus's `up` can report them. */
export function prometheusTargets({ services }: Listing): TargetGroup[] {
  return (services.get(GATEWAYS_SERVICE) ?? []).map((entry) => ({
    targets: [formatAddress(entry.node.host, entry.port)],
    labels: {
      __meta_cell_node: entry.node.name,
      __meta_cell_node_id: entry.node.id,
      __meta_cell_region: entry.node.region,
      __meta_cell_zone: entry.node.zone,
      __meta_cell_health: statusOf(entry),
    },
  }));
}
