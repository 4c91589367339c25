import { NUCLEUS } from "../../host/home/mod.ts";
import type { RoleEntry } from "../../service/role/mod.ts";
import type { ClusterState, ClusterView } from "./cluster_view.ts";

interface Listing {
  readonly state: ClusterState;
  readonly names: ReadonlySet<string>;
  readonly roles: ReadonlySet<string>;
}

/**
 * Lists the cluster's services other than Cell's built-in roles, which it recognizes by name or by species (schema
 * hash). Calls do not rely on this: they check the schema of the instance itself.
 */
export class UserServices {
  #last: Listing | undefined;

  private constructor(
    private readonly view: Pick<ClusterView, "state">,
    private readonly roleNames: ReadonlySet<string>,
    private readonly roleSpecies: ReadonlySet<string>,
  ) {}

  /** `ownName` is the name of this gateway's service. */
  static async of(
    view: Pick<ClusterView, "state">,
    roles: readonly RoleEntry[],
    ownName: string,
  ): Promise<UserServices> {
    const species = await Promise.all(roles.map(async (role) => (await role.schema()).species));
    return new UserServices(view, new Set([NUCLEUS, ownName, ...roles.map(({ name }) => name)]), new Set(species));
  }

  /** Whether a service of this name runs anywhere, or sleeps or is stopped on this node. */
  exists(name: string): boolean {
    return this.names.has(name) || (this.view.state.stopped.includes(name) && !this.roleNames.has(name));
  }

  /** Services that run anywhere, or sleep on this node; sorted. */
  get names(): ReadonlySet<string> {
    return this.#current().names;
  }

  /** The names of Cell's own roles, whether they run or not. */
  get roles(): ReadonlySet<string> {
    return this.#current().roles;
  }

  #current(): Listing {
    const { state } = this.view;
    if (this.#last?.state !== state) {
      const { instances, deployed } = state;
      const running = instances.filter(({ species }) => this.roleSpecies.has(species)).map(({ service }) => service);
      const all = new Set([...instances.map(({ service }) => service), ...deployed].sort());
      const roles = this.roleNames.union(new Set(running));
      this.#last = { state, names: all.difference(roles), roles };
    }
    return this.#last;
  }
}
