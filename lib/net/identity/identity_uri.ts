import { CellError, COMMAND_SERVICE, isInstanceOf, SERVICE_NAME } from "../../base/mod.ts";
import { isNodeId, type NodeId } from "./node_id.ts";

const SCHEME = "cell://";
const CONFINED = "confined";

/** The globally unique identity of an instance. */
export interface Identity {
  /** The cluster's id. */
  readonly cluster: NodeId;
  readonly node: NodeId;
  /** The service's name: "nucleus" for the node agent, "cell" for a command at a shell. */
  readonly service: string;
  /** The instance id, such as "hello@2", or "hello" for a single instance. For a command, its process id. */
  readonly instance: string;
  /** For confined code: its realm, APP or APP/STAGE. */
  readonly confinedTo?: string | undefined;
}

/** An identity whose certificate chain has been verified. */
export interface VerifiedIdentity extends Identity {
  /** The node's name, from its certificate. */
  readonly nodeName: string;
}

/** Returns the URI of a node's certificate: `cell://CLUSTER/NODE`. Throws INVALID_ARGUMENT for invalid ids. */
export function formatNodeUri(cluster: NodeId, node: NodeId): string {
  const uri = `${SCHEME}${cluster}/${node}`;
  if (parseNodeUri(uri) === undefined) throw unnameable(uri);
  return uri;
}

/** Reads what `formatNodeUri` wrote; undefined for anything else. */
export function parseNodeUri(uri: string): Pick<Identity, "cluster" | "node"> | undefined {
  const [cluster, node, ...rest] = segmentsOf(uri);
  if (cluster === undefined || node === undefined || rest.length > 0) return undefined;
  return isNodeId(cluster) && isNodeId(node) ? { cluster, node } : undefined;
}

/**
 * The URI of an instance's certificate: `cell://CLUSTER/NODE/SERVICE/INSTANCE`. That of confined code goes on with
 * `/confined/REALM`, so a peer that would not keep it out refuses it. Throws INVALID_ARGUMENT for bad names.
 */
export function formatIdentity({ cluster, node, service, instance, confinedTo }: Identity): string {
  const realm = confinedTo === undefined ? "" : `/${CONFINED}/${confinedTo}`;
  const uri = `${SCHEME}${cluster}/${node}/${service}/${instance}${realm}`;
  if (parseIdentity(uri) === undefined) throw unnameable(uri);
  return uri;
}

/** Reads what `formatIdentity` wrote; undefined for anything else. */
export function parseIdentity(uri: string): Identity | undefined {
  const [cluster, node, service, instance, ...rest] = segmentsOf(uri);
  if (cluster === undefined || node === undefined || service === undefined || instance === undefined) return undefined;
  if (!isNodeId(cluster) || !isNodeId(node) || !SERVICE_NAME.test(service)) return undefined;
  if (!isInstanceOf(service, instance)) return undefined;
  const [word, ...realm] = rest;
  if (word === undefined) return { cluster, node, service, instance };
  if (word !== CONFINED || ![1, 2].includes(realm.length) || realm.includes("")) return undefined;
  return { cluster, node, service, instance, confinedTo: realm.join("/") };
}

function segmentsOf(uri: string): string[] {
  return uri.startsWith(SCHEME) ? uri.slice(SCHEME.length).split("/", 8) : [];
}

function unnameable(uri: string): CellError {
  return new CellError(
    "INVALID_ARGUMENT",
    `naming an instance: expected cell://CLUSTER/NODE/SERVICE/INSTANCE, with an instance of the service (hello@2 of ` +
      `hello, a process id of ${COMMAND_SERVICE}), found ${JSON.stringify(uri.slice(0, 256))}`,
  );
}
