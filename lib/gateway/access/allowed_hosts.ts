import { writeFileSync } from "node:fs";
import { isIP } from "node:net";
import { hostname } from "node:os";
import { join } from "node:path";
import { orElse, SECOND } from "../../base/mod.ts";
import { isServiceName, parseHostPort } from "../../host/home/mod.ts";
import { namesIfReadable } from "../../host/sys/mod.ts";
import type { ClusterView, UserServices } from "../cluster/mod.ts";
import { quoted, refusal } from "../http_mapping/mod.ts";

/**
 * Matches the catalog's DNS names, with an optional datacenter. They are safe, since the public DNS has no `.cell` or
 * `.consul`.
 */
const CATALOG_NAME = /^(.+)\.(service|node)\.(?:[^.]+\.)?(?:cell|consul)$/;
/** The labels before `.service`: `_NAME._TAG`, `TAG.NAME` or `NAME`. */
const CATALOG_SERVICE = /^(?:_([^.]+)\._[^.]+|(?:.+\.)?([^.]+))$/;
/** The service name under which the Consul and DNS catalog lists the gateways themselves. */
const GATEWAYS = "cell";
/**
 * The extension of an empty marker file. The file records that one of the gateway's host names has also been a
 * service's name, and so no longer addresses the gateway.
 */
const EXTENSION = ".service-host";

/**
 * The options of `AllowedHosts`: the host names that address the gateway in addition to its machine's and node's names.
 */
export interface HostOptions {
  /** The names in `[gateway] hosts`. */
  readonly listed: readonly string[];
  /**
   * This node's `[network] addresses`. Clients may send them as Host, because every gateway's catalog lists them for
   * this node.
   */
  readonly addresses: readonly string[];
  /** Where the gateway keeps files across its restarts. */
  readonly folder: string;
}

/** The values of the header Host that the gateway answers. None of them is a name that an attacker can point at this machine. */
export class AllowedHosts {
  readonly #machine = hostname().toLowerCase().split(".")[0]!;
  /**
   * The gateway's host names that have ever been a service's name too. They never address the whole gateway again,
   * because a proxy set up for that service may still send them as Host.
   */
  readonly #ceded: Set<string>;
  /** Caches the last Host header that always means the gateway. Most requests repeat it. */
  #lastOwn: string | undefined;

  constructor(
    private readonly options: HostOptions,
    private readonly view: Pick<ClusterView, "state"> & { readonly feed: Pick<ClusterView["feed"], "awaitsSites"> },
    private readonly services: Pick<UserServices, "exists">,
  ) {
    const files = namesIfReadable(options.folder).filter((file) => file.endsWith(EXTENSION));
    this.#ceded = new Set(files.map((file) => file.slice(0, -EXTENSION.length)));
  }

  /**
   * Permanently stops treating a host name as the gateway's own if a service now has that name. Call it when the
   * gateway's view of the cluster has changed.
   */
  cedeNames(): void {
    const { listed, folder } = this.options;
    for (const name of [...this.#ownNames(), ...listed, ...this.#addresses()]) {
      if (this.#ceded.has(name) || !this.services.exists(name)) continue;
      this.#ceded.add(name);
      // With a full disk, only this process remembers the name.
      orElse(() => writeFileSync(join(folder, name + EXTENSION), ""), undefined);
    }
  }

  /**
   * The service that a Host names; undefined if it names the gateway. Throws PERMISSION_DENIED for an unknown one, or
   * UNAVAILABLE while it may belong to a site that the agent has yet to list.
   */
  serviceIn(header: string | null, needsToken: boolean): string | undefined {
    if (header === this.#lastOwn) return undefined;
    const [, bracketed, plain] =
      /^(?:\[([0-9a-f:.]+)\]|([\w.-]*\w)\.?)(?::\d{1,5})?$/.exec(header?.toLowerCase() ?? "") ??
        [];
    const name = bracketed ?? plain ?? "";
    if (isIP(name) !== 0 || name === "localhost" || name.endsWith(".localhost")) {
      this.#lastOwn = header!;
      return undefined;
    }
    const [, labels = "", kind] = CATALOG_NAME.exec(name) ?? [];
    const [, underscored, last] = CATALOG_SERVICE.exec(labels) ?? [];
    const label = underscored ?? last ?? "";
    if (kind === "node" || label === GATEWAYS) return undefined;
    if (isServiceName(label)) return label;
    if (this.services.exists(name) || this.#ceded.has(name)) return name;
    if (this.options.listed.includes(name) || this.#ownNames().includes(name.replace(/\.local$/, ""))) return undefined;
    // Accept the node's public names only if tokens are required, because a proxy may publish a single service under
    // such a name. The catalog does not need them for a loopback gateway, which it lists by IP address.
    if (needsToken && this.#addresses().includes(name)) return undefined;
    if (this.view.feed.awaitsSites) throw refusal("UNAVAILABLE", "the gateway is starting", { retryAfterMs: SECOND });
    throw unknownHost(header ?? "", needsToken);
  }

  #ownNames(): string[] {
    return [this.#machine, this.view.state.self.name.toLowerCase()];
  }

  #addresses(): string[] {
    const advertised = parseHostPort(this.view.state.self.address)?.host ?? [];
    return this.options.addresses.concat(advertised).map((host) => host.toLowerCase().replace(/\.$/, ""));
  }
}

function unknownHost(header: string, needsToken: boolean): Error {
  const whole = needsToken
    ? "If it should name the gateway, add it to hosts in [gateway] of node.toml, or to --hosts."
    : "A name for the whole gateway publishes all services and their logs: it needs tokens = true in [gateway] of " +
      "node.toml first, and then an entry in hosts.";
  return refusal(
    "PERMISSION_DENIED",
    `the Host ${quoted(header)} is neither a service nor a name of this gateway. ` +
      "A web application lists its names in [cell.http] hosts of its cell.toml. " +
      `To publish one service, have the proxy send the service's name as Host. ${whole} See cell help guide gateway.`,
  );
}
