/** Three steps in Restate. A handler of a plain service is its cheapest durable execution. */
import * as restate from "@restatedev/restate-sdk";
import { createServer } from "node:http2";

const hello = restate.service({
  name: "hello",
  handlers: {
    async greet(context, { name }) {
      const word = await context.run("first", () => "Hello, ");
      const joined = await context.run("second", () => word + name);
      return { greeting: await context.run("third", () => `${joined}!`) };
    },
  },
});

createServer(restate.createEndpointHandler({ services: [hello] })).listen(Number(process.argv[2]), "127.0.0.1");
