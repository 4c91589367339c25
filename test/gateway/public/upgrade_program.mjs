/** A site that switches to the protocol "echo", except at /refuse. Other requests get their method and body back. */
import { createServer } from "node:http";
import { buffer } from "node:stream/consumers";

createServer(async (request, response) => {
  const body = await buffer(request);
  const marks = Object.keys(request.headers).filter((name) => name.startsWith("cell-"));
  response.end(`plain ${request.method} ${body.length > 100 ? body.length : body}${marks}.`);
}).on("upgrade", async (request, socket, early) => {
  const { method, url } = request;
  socket.on("error", () => {});
  if (url === "/refuse") return socket.end("HTTP/1.1 403 Forbidden\r\nContent-Length: 7\r\n\r\nrefused");
  const body = await buffer(request);
  socket.write(
    `HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: echo\r\n\r\n${method} ready.${body}${early}`,
  );
  if (url === "/short") return socket.end().resume();
  socket.on("end", () => socket.end("bye.")).pipe(socket, { end: false });
}).listen(process.env.PORT, "127.0.0.1");
