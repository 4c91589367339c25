import { assert, type CellError, SECOND, toCellError } from "../../base/mod.ts";
import { type Claim, claimName } from "../../host/home/mod.ts";
import type { Handler } from "../../rpc/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { type RunningService, serve } from "../server/mod.ts";
import type { Role, RoleHost } from "./role_interface.ts";

/** How long calls in flight may take after a role has stopped. */
const DRAIN_MS_MAX = 2 * SECOND;

type Part = { readonly [method: string]: Handler["fn"] } & { readonly overrides?: readonly string[] };

type HostedRole = RunningService & { end(lost: CellError | undefined): Promise<void> };

/** The options of `hostRole`. */
export interface HostOptions {
  /** The role's schema, whose name is the name of its service. */
  schema: Schema;
  log: (line: string) => void;
  /** The claim on the name, if this process already holds it. @default `hostRole` claims the name */
  claim?: Claim;
  /** See `RoleHost.env`. @default empty */
  env?: RoleHost["env"];
  /**
   * Stops the process that this one replaces. It is called before `Role.start`, unless the role `startsEarly`; see
   * `RoleHost.endPredecessor`. @default none runs
   */
  endPredecessor?: RoleHost["endPredecessor"];
  /** See `RoleHost.handOver`. @default no agent supervises the role */
  handOver?: RoleHost["handOver"];
}

/**
 * Runs a role in this process: claims its name, starts it and serves it. The result's `drain` stops the role first.
 * Throws ALREADY_EXISTS, naming the owner, if another process holds the name.
 */
export async function hostRole(role: Role, options: HostOptions): Promise<RunningService> {
  const { schema, log, claim: held, env = {}, endPredecessor, handOver } = options;
  const claim = held ?? await claimName(schema.name);
  const started = Promise.withResolvers<HostedRole>();
  // A role may call `end` during its start, so wait for the start. If that fails, there is nothing to end.
  const end = (lost?: CellError): void => {
    void started.promise.then((hosted) => hosted.end(lost))
      .catch((error: unknown) => log(`error: ${toCellError(error).message}`));
  };
  try {
    if (!role.startsEarly) await endPredecessor?.();
    const parts = await role.start({
      claim,
      env,
      log,
      handOver,
      end: () => end(),
      ...role.startsEarly && { endPredecessor },
    });
    try {
      const service = await serve(schema, roleHandlers(schema, parts), claim, log, {
        needs: role.needs ?? [],
        forSandboxes: role.forSandboxes,
        onLost: end,
        onDraining: () => role.draining?.(),
      });
      started.resolve(hostedRole(role, service));
    } catch (error) {
      await role.stop();
      await role.drained?.();
      throw error;
    }
  } catch (error) {
    claim.release();
    throw error;
  }
  role.serving?.();
  return await started.promise;
}

/** Returns the running role, which stops the role before it drains the service. */
function hostedRole(role: Role, service: RunningService): HostedRole {
  const stopped = Promise.withResolvers<void>();
  let lost: CellError | undefined;
  let ending: Promise<void> | undefined;
  const stop = async (graceMs: number): Promise<void> => {
    try {
      await role.stop(lost);
    } finally {
      await service.drain(graceMs);
      try {
        await role.drained?.();
      } finally {
        stopped.resolve();
      }
    }
  };
  const drain = (graceMs = DRAIN_MS_MAX): Promise<void> => ending ??= stop(graceMs);
  return {
    ...service,
    drain,
    stopped: stopped.promise,
    end(error) {
      if (ending === undefined) lost = error;
      return drain();
    },
    get inFlight() {
      return service.inFlight;
    },
    get lost() {
      return lost;
    },
  };
}

/**
 * Returns a handler for each method of the schema, from the object in `parts` that implements it. Throws unless exactly
 * one does; see `Role.start`.
 */
export function roleHandlers({ name, methods }: Schema, parts: readonly object[]): Record<string, Handler> {
  return Object.fromEntries(
    Object.keys(methods).map((method) => {
      const having = (parts as readonly Part[]).filter((part) => typeof part[method] === "function");
      const overriding = having.filter(({ overrides }) => overrides?.includes(method));
      const [self, ...others] = overriding.length > 0 ? overriding : having;
      assert(self !== undefined, `the role ${name} has a method ${method}`);
      assert(others.length === 0 && having.length <= 2, `only one part of the role ${name} answers ${method}`);
      return [method, { fn: self[method]!, self }];
    }),
  );
}
