import { chmodSync, lstatSync, renameSync, rmSync, unlinkSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { type CellError, GrowableBuffer } from "../../base/mod.ts";
import { effectiveUserId, peerCredentials, unlessReadOnly } from "../../host/sys/mod.ts";
import { writeGoaway } from "../wire/mod.ts";
import { type LocalPeer, StreamLink } from "../link/mod.ts";
import { attempt, isTrusted, refused } from "./socket_errors.ts";
import { type Shortening, socketPath } from "./socket_path.ts";

/** The options of `listenUnix`. */
export interface ListenUnixOptions {
  /** Receives each connection whose peer is the same user or root. */
  onLink(link: StreamLink<LocalPeer>): void;
  /** Called for each connection that is refused because it comes from another user. */
  onRefused?(error: CellError): void;
  /** How to shorten a long path. @default what suits the platform */
  shortening?: Shortening;
}

/** A Unix socket that accepts connections. */
export interface Listener {
  readonly path: string;
  /** Stops accepting and removes the socket file. Links that exist live on. */
  close(): Promise<void>;
}

/** The options of `dialUnix`. */
export interface DialUnixOptions {
  /** How to shorten a long path. @default what suits the platform */
  shortening?: Shortening;
}

/** A socket of the runtime, with its link as data. */
type LinkSocket = Bun.Socket<StreamLink<LocalPeer> | undefined>;

const EVENTS: Bun.SocketHandler<StreamLink<LocalPeer> | undefined> = {
  binaryType: "uint8array",
  data: (socket, chunk) => socket.data?.onData(chunk),
  drain: (socket) => socket.data?.onDrain(),
  close: (socket, error) => socket.data?.onClosed(error),
  error: (socket, error) => socket.data?.onClosed(error),
};

/**
 * Listens at `path` with mode 0600. The path may be longer than sockaddr_un allows. An existing socket file is
 * replaced, so the caller must hold the name's lock.
 *
 * The socket is bound to a temporary name and renamed once it listens and has its mode, so that a client that finds the
 * file can always connect.
 */
export async function listenUnix(path: string, options: ListenUnixOptions): Promise<Listener> {
  const temporary = join(dirname(path), `.${basename(path)}.${process.pid}`);
  const { listener, inode } = await attempt("listening at", path, () => {
    using bindable = socketPath(temporary, options.shortening);
    rmSync(temporary, { force: true });
    const listener = Bun.listen<StreamLink<LocalPeer> | undefined>({
      unix: bindable.path,
      data: undefined,
      socket: { ...EVENTS, open: (socket) => accept(socket, path, options) },
    });
    try {
      chmodSync(temporary, 0o600);
      renameSync(temporary, path);
      return { listener, inode: lstatSync(path).ino };
    } catch (error) {
      listener.stop();
      throw error;
    }
  });
  return {
    path,
    close() {
      listener.stop();
      // Another process may have taken the name over; its socket is not ours to remove.
      if (lstatSync(path, { throwIfNoEntry: false })?.ino === inode) unlessReadOnly(() => unlinkSync(path));
      return Promise.resolve();
    },
  };
}

/**
 * Connects to the socket at `path`; the kernel answers at once. Throws NOT_FOUND when there is no such file, UNAVAILABLE
 * when nobody accepts there (the socket of a process that died, or one with 512 connections waiting: the runtime reports
 * both as ECONNREFUSED), PERMISSION_DENIED when the file or its owner is another user's.
 */
export async function dialUnix(path: string, options: DialUnixOptions = {}): Promise<StreamLink<LocalPeer>> {
  const socket = await attempt("connecting to", path, async () => {
    using reachable = socketPath(path, options.shortening);
    return await Bun.connect<StreamLink<LocalPeer> | undefined>({
      unix: reachable.path,
      data: undefined,
      socket: EVENTS,
    });
  });
  const peer = credentialsOf(socket);
  const own = effectiveUserId();
  if (own !== 0 && !isTrusted(peer.uid, own)) {
    socket.terminate();
    throw refused(`connecting to ${path}`, `it belongs to user ${peer.uid}, and this process to user ${own}`);
  }
  return linkOf(socket, peer);
}

function accept(socket: LinkSocket, path: string, { onLink, onRefused }: ListenUnixOptions): void {
  let error: CellError;
  try {
    const peer = credentialsOf(socket);
    const own = effectiveUserId();
    if (isTrusted(peer.uid, own)) return onLink(linkOf(socket, peer));
    error = refused(
      `accepting process ${peer.pid} at ${path}`,
      `it runs as user ${peer.uid}, the service as user ${own}`,
    );
  } catch (thrown) {
    error = refused(`accepting a connection at ${path}`, (thrown as Error).message);
  }
  const writer = new GrowableBuffer();
  writeGoaway(writer, 0, "permission", error.message);
  socket.end(writer.written());
  onRefused?.(error);
}

function linkOf(socket: LinkSocket, peer: LocalPeer): StreamLink<LocalPeer> {
  const link = new StreamLink(socket, peer, "uds");
  socket.data = link;
  return link;
}

function credentialsOf(socket: LinkSocket): LocalPeer {
  // The runtime has the property; its type declarations do not.
  const { fd } = socket as unknown as { fd: number };
  const peer: LocalPeer = { kind: "process", ...peerCredentials(fd) };
  // A closed socket's descriptor may have been reused by another connection.
  return Object.defineProperty(peer, "descriptor", { get: () => socket.readyState > 0 ? fd : undefined });
}
