// A Node program that reports the request it got, in the response that the request's header x-plan asks for.
import { createHash } from "node:crypto";
import { createServer } from "node:http";

createServer(async (request, response) => {
  const hash = createHash("sha256");
  for await (const chunk of request) hash.update(chunk);
  const { status = 200, headers = [], sizes = [], hasLength } = JSON.parse(request.headers["x-plan"] ?? "{}");
  const { method, url } = request;
  const seen = Buffer.from(JSON.stringify({ method, url, headers: request.headers, body: hash.digest("hex") }));
  const length = hasLength ? ["content-length", sizes.reduce((sum, size) => sum + size, 0)] : [];
  response.writeHead(status, [
    ...headers.flat(),
    ...length,
    "x-seen",
    seen.toString("base64"),
    "x-port",
    process.env.PORT,
  ]);
  for (const size of sizes) {
    await new Promise((
      resolve,
    ) => (response.write(Buffer.alloc(size, `${size},\xff`, "latin1")), setImmediate(resolve)));
  }
  response.end();
}).listen(process.env.PORT, process.env.HOST);
