// The load of `load/event_load.ts` over JetStream: a work queue in files, and a consumer that acknowledges each event.
// It runs under Bun, like Cell's side. Argument: the server's port on loopback. Requests and answers are lines of JSON.
import { createInterface } from "node:readline";
import { jetstream, jetstreamManager } from "@nats-io/jetstream";
import { connect } from "@nats-io/transport-node";
import { handleFound, runRound } from "../load/event_load.ts";

const server = { servers: `127.0.0.1:${process.argv[2]}`, waitOnFirstConnect: true, reconnectTimeWait: 100 };
const [publishing, handling] = [await connect(server), await connect(server)];
const manager = await jetstreamManager(handling);
await manager.streams.add({ name: "yields", subjects: ["yield-found"], storage: "file", retention: "workqueue" });
await manager.consumers.add("yields", { durable_name: "onFound", ack_policy: "explicit" });
const consumer = await jetstream(handling).consumers.get("yields", "onFound");
await consumer.consume({
  callback(message) {
    handleFound(message.json());
    message.ack();
  },
});

const stream = jetstream(publishing);
console.log(JSON.stringify({ ready: true }));
for await (const line of createInterface({ input: process.stdin })) {
  const figures = await runRound((found) => stream.publish("yield-found", JSON.stringify(found)), JSON.parse(line));
  console.log(JSON.stringify(figures));
}
await Promise.all([publishing.close(), handling.close()]);
