import type { CellError } from "../../base/mod.ts";
import type { Link, RemotePeer } from "../link/mod.ts";

/** A link to an instance that proved who it is. */
export type InstanceLink = Link & { readonly peer: RemotePeer };

/** Links that are open, so that those of a node that is revoked can be closed. */
export class LinkRegistry {
  private readonly links = new Set<InstanceLink>();

  get size(): number {
    return this.links.size;
  }

  add(link: InstanceLink): void {
    this.links.add(link);
  }

  /** Stops tracking a link that has closed. */
  remove(link: InstanceLink): void {
    this.links.delete(link);
  }

  /** Immediately destroys every link whose peer matches `isMeant` with `error`, and returns their number. */
  closeWhere(isMeant: (peer: RemotePeer) => boolean, error: CellError): number {
    const meant = [...this.links].filter(({ peer }) => isMeant(peer));
    for (const link of meant) link.destroy(error);
    return meant.length;
  }
}
