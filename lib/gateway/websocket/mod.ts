/** The WebSocket of an HTTP client, with backpressure in both directions. Calls of methods and the proxy both use it. */
export { ClientSocket, isControlFrame, SOCKET_HANDLER } from "./client_socket.ts";
