import { ANY_HOSTS, optionError } from "../../base/mod.ts";
import { enlargeReceiveBuffer } from "../../host/sys/mod.ts";
import { AllAddressesSocket } from "./all_addresses_socket.ts";
import type { DatagramOptions, DatagramSocket, UdpKind } from "./datagram_socket.ts";
import { bindRingSocket } from "./io_uring_socket.ts";
import { bindRuntimeSocket } from "./runtime_socket.ts";
import { SendBatch } from "./send_batch.ts";

const UDP_VARIABLE = "CELL_UDP";

/** Opens a socket. Throws an error with the system's `code` if it cannot be bound, INVALID_ARGUMENT for a wrong `CELL_UDP`. */
export function openDatagramSocket(options: DatagramOptions): Promise<DatagramSocket> {
  return ANY_HOSTS.has(options.host) ? AllAddressesSocket.open(options, openOne) : openOne(options);
}

async function openOne(options: DatagramOptions, sharedPort?: number): Promise<DatagramSocket> {
  const kind = options.kind ?? kindOfEnvironment();
  const socket = (kind === "uring" ? bindRingSocket(options) : undefined) ??
    await bindRuntimeSocket(options, sharedPort);
  if (socket.fd !== undefined) enlargeReceiveBuffer(socket.fd);
  return new SendBatch(socket);
}

function kindOfEnvironment(): UdpKind {
  const kind = process.env[UDP_VARIABLE]?.trim().toLowerCase() || "runtime";
  if (kind === "runtime" || kind === "uring") return kind;
  throw optionError(UDP_VARIABLE, "runtime or uring", JSON.stringify(kind));
}
