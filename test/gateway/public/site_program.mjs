// A Node program with one route for each behaviour that the stories of the public listeners need.
import { createServer } from "node:http";

const TEXT = Buffer.alloc(4 << 20, "text ");
const held = new Set();
let sentBytes = 0;

function hold(response) {
  held.add(response);
  response.on("close", () => held.delete(response));
}

const routes = {
  "/state": (_, response) => response.end(JSON.stringify({ held: held.size, sentBytes })),
  "/hold": (_, response) => hold(response),
  "/release": (_, response) => (held.forEach((one) => one.end("last")), response.end()),
  "/break": (_, response) => (held.forEach((one) => one.destroy()), response.end()),
  "/begin": (_, response, query) => {
    response.writeHead(200, { "content-type": query.get("type") }).write(query.get("text") ?? "");
    hold(response);
  },
  "/echo": (request, response) => request.pipe(response),
  "/refuse": (_, response, query) => response.writeHead(413).end(query.get("text")),
  "/endless": (_, response) => {
    const send = (error) => error || (sentBytes += 65536, response.write(Buffer.alloc(65536), send));
    send();
    hold(response);
  },
  "/text": (request, response, query) => {
    if (request.headers["if-none-match"] === '"v1"') return response.writeHead(304, { etag: '"v1"' }).end();
    const body = TEXT.subarray(0, Number(query.get("bytes")));
    response.writeHead(200, { "content-type": "text/html", "content-length": body.length, etag: '"v1"' }).end(body);
  },
};

createServer({ requestTimeout: 0 }, (request, response) => {
  const [path, query] = request.url.split("?");
  if (Object.hasOwn(routes, path)) return routes[path](request, response, new URLSearchParams(query));
  response.setHeader("set-cookie", ["a=1", "b=2"]);
  response.end(JSON.stringify({ program: request.url, headers: request.headers }));
}).listen(process.env.PORT, process.env.HOST);
