/**
 * The process of the engine. It answers the requests of `protocol.ts` and ends with its parent. A process of
 * its own keeps a fault or a lack of memory of the engine, and its work, away from the store.
 */
import type { Answers, Fault, FromEngine, Operation, Requests, ToEngine } from "../protocol.ts";
import { faultOf } from "./fault.ts";
import { watchMemory } from "./memory-watch.ts";

type Work = typeof import("./work.ts");

/** The optional package with the engine is loaded here, so that its absence can be told. */
const work: Promise<Work> = import("./work.ts");
work.catch(() => {});

/** Ends the process at once. `process.exit` would wait for the queries that run. */
function end(): void {
  process.kill(process.pid, "SIGKILL");
}

/** The process may hold what no request can free, so it ends. */
function endFull(): void {
  process.send!({ full: true } satisfies FromEngine, end);
}

const limitMemory = watchMemory(endFull);
const running = new Map<number, AbortController>();

async function answer(id: number, operation: Operation, request: Requests[Operation]): Promise<void> {
  const controller = new AbortController();
  running.set(id, controller);
  try {
    const { handlers } = await work;
    const handler = handlers[operation] as (
      request: unknown,
      signal: AbortSignal,
    ) => Promise<Answers[Operation]>;
    send({ id, answer: await handler(request, controller.signal) });
  } catch (error) {
    const fault: Fault = faultOf(error, "text" in request ? request.text : undefined);
    send({ id, fault });
  } finally {
    running.delete(id);
  }
}

function send(message: FromEngine): void {
  if (process.connected) process.send!(message);
}

process.on("message", (message: ToEngine) => {
  if ("cancel" in message) running.get(message.cancel)?.abort();
  else if ("residentBytesMax" in message) limitMemory(message.residentBytesMax);
  else void answer(message.id, message.operation, message.request);
});
process.on("disconnect", end);
// An interrupt at the terminal is for the parent, which decides what becomes of its queries.
process.on("SIGINT", () => {});
