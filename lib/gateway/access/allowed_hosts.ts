import { isIP } from "node:net";
import { hostname } from "node:os";
import { isServiceName } from "../../host/home/mod.ts";
import type { ClusterView, UserServices } from "../cluster/mod.ts";
import { quoted, refusal } from "../http_mapping/mod.ts";

/** The public DNS has no `.cell` and no `.consul`. A datacenter may stand before them. */
const CATALOG_SERVICE = /^(.+)\.(service|node)\.(?:[^.]+\.)?(?:cell|consul)$/;
/** The service that stands for the gateways in the catalog. */
const GATEWAYS = "cell";

/** The values of the header Host that the gateway answers. None of them is a name that an attacker can point at this machine. */
export class AllowedHosts {
  readonly #listed: ReadonlySet<string>;
  readonly #machine = hostname().toLowerCase().split(".")[0]!;
  /** The last header that meant the gateway for good: most requests repeat it. */
  #lastOwn: string | undefined;

  constructor(
    listed: readonly string[],
    private readonly view: Pick<ClusterView, "state">,
    private readonly services: Pick<UserServices, "names">,
  ) {
    this.#listed = new Set(listed);
  }

  /** The service that a Host names; undefined if it names the gateway. Throws PERMISSION_DENIED for an unknown one. */
  serviceIn(header: string | null): string | undefined {
    if (header === this.#lastOwn) return undefined;
    const [, bracketed, plain] =
      /^(?:\[([0-9a-f:.]+)\]|([\w.-]*\w)\.?)(?::\d{1,5})?$/.exec(header?.toLowerCase() ?? "") ??
        [];
    const name = bracketed ?? plain ?? "";
    if (isIP(name) !== 0 || name === "localhost" || name.endsWith(".localhost") || this.#listed.has(name)) {
      this.#lastOwn = header!;
      return undefined;
    }
    const [, label = "", kind] = CATALOG_SERVICE.exec(name) ?? [];
    if (kind === "node" || label === GATEWAYS) return undefined;
    if (isServiceName(label)) return label;
    if (this.services.names.has(name)) return name;
    if ([this.#machine, this.view.state.self.name.toLowerCase()].includes(name.replace(/\.local$/, ""))) {
      return undefined;
    }
    throw refusal(
      "PERMISSION_DENIED",
      `the Host ${quoted(header ?? "")} is neither a service nor a name of this gateway. ` +
        "If it should be one, add it to hosts in [gateway] of node.toml, or to --hosts.",
    );
  }
}
