/**
 * The process of the engine. It serves the requests of `protocol.ts` and exits with its parent. A separate
 * process isolates the store from the engine's crashes, memory use and CPU load.
 */
import { flushCompileCache } from "node:module";
import type { Fault, FromEngine, RequestKind, Requests, Responses, ToEngine } from "../protocol.ts";
import { faultOf } from "./fault.ts";

type Handlers = typeof import("./handlers.ts");

/** The optional package with the engine is loaded here, so that its absence can be reported. */
const loading: Promise<Handlers> = import("./handlers.ts");
// Node would write its compile cache at a regular exit, but this process always ends by a signal.
loading.then(() => flushCompileCache()).catch(() => {});

/** Ends the process at once. `process.exit` would wait for running queries. */
function end(): void {
  process.kill(process.pid, "SIGKILL");
}

/** The process exits, because it may hold memory that no request can free. */
function endFull(): void {
  process.send!({ full: true } satisfies FromEngine, end);
}

const MEMORY_CHECK_MS = 50;

/**
 * Reports when the process uses more memory than its parent allows.
 * @param onFull notifies the parent, and ends the process
 * @returns a function that sets the largest resident size, in bytes
 */
function watchMemory(onFull: () => void): (bytesMax: number) => void {
  let most = Number.POSITIVE_INFINITY;
  const timer = setInterval(() => {
    if (process.memoryUsage.rss() <= most) return;
    clearInterval(timer);
    onFull();
  }, MEMORY_CHECK_MS);
  timer.unref();
  return (bytesMax) => {
    most = bytesMax;
  };
}

const limitMemory = watchMemory(endFull);
const running = new Map<number, AbortController>();

async function respond(id: number, kind: RequestKind, request: Requests[RequestKind]): Promise<void> {
  const controller = new AbortController();
  running.set(id, controller);
  try {
    const { handlers } = await loading;
    const handler = handlers[kind] as (
      request: unknown,
      signal: AbortSignal,
    ) => Promise<Responses[RequestKind]>;
    send({ id, response: await handler(request, controller.signal) });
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
  else void respond(message.id, message.kind, message.request);
});
process.on("disconnect", end);
// The parent handles Ctrl-C, and decides whether to cancel its queries.
process.on("SIGINT", () => {});
