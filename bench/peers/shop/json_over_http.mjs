/** Calls between the services: `node:http` with connections that stay open, which costs Node less than `fetch`. */
import { Agent, createServer, request } from "node:http";

const agent = new Agent({ keepAlive: true });

export class CellError extends Error {
  constructor(code, message) {
    super(message);
    this.code = code;
  }
}

export async function post(port, name, args) {
  const response = await new Promise((resolve, reject) => {
    request({ agent, host: "127.0.0.1", port, method: "POST", path: `/${name}` }, resolve)
      .on("error", reject).end(JSON.stringify(args));
  });
  const body = await readJson(response);
  if (response.statusCode !== 200) throw new CellError(body.code, body.message);
  return body;
}

export function serve(port, methods) {
  // A connection that timed out while the other stack has its turn could fail a request.
  createServer({ keepAliveTimeout: 0 }, async (incoming, response) => {
    try {
      response.end(JSON.stringify(await methods[incoming.url.slice(1)](...await readJson(incoming)) ?? null));
    } catch ({ code, message }) {
      response.writeHead(500).end(JSON.stringify({ code, message }));
    }
  }).listen(port, "127.0.0.1");
}

function readJson(stream) {
  return new Promise((resolve, reject) => {
    let text = "";
    stream.setEncoding("utf8").on("data", (chunk) => text += chunk).on("error", reject).on("end", () => resolve(text));
  }).then(JSON.parse);
}
