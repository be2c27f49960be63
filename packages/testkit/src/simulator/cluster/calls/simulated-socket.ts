// A client's connection to the app of one node. Items arrive in order until the connection breaks. Those that
// were sent before may then still arrive, much later, while the client sends them again elsewhere.

import type { CallRequest } from "@khonsu/app";
import { type Attempt, type AttemptListener, type Connection, UNAVAILABLE } from "@khonsu/app/internal";
import type { Runtime } from "@khonsu/core";
import type { Prng } from "../../prng.ts";
import { type AppNodes, RETENTION_MS, type SocketEnd } from "./app-nodes.ts";

export interface SocketOptions {
  readonly nodes: AppNodes;
  readonly runtime: Runtime;
  readonly prng: Prng;
  readonly requestOf: (attempt: Attempt) => CallRequest;
}

/** The client gives up a silent connection after this many milliseconds. */
const SILENCE_MS = 1500;

export class SimulatedSocket implements Connection {
  isBroken = false;
  readonly #options: SocketOptions;
  readonly #end: SocketEnd;
  /** Each is called if the connection breaks before its response. */
  readonly #open = new Set<() => void>();
  readonly #upstream: Stream;
  readonly #downstream: Stream;

  constructor(node: number, options: SocketOptions) {
    this.#options = options;
    this.#end = options.nodes.accept(node);
    this.#upstream = new Stream(options.runtime);
    this.#downstream = new Stream(options.runtime);
  }

  send(attempt: Attempt, listener: AttemptListener): void {
    const request = this.#options.requestOf(attempt);
    const onBreak = () => listener(UNAVAILABLE, { cause: new Error("The connection has broken") });
    this.#request<string>(
      (respond) => this.#end.call(request, respond),
      listener,
      onBreak,
      attempt.timeoutMs,
    );
  }

  resume(listener: () => void): void {
    this.#request<void>((respond) => this.#end.resume(respond), listener, listener, SILENCE_MS);
  }

  #request<T>(
    serve: (respond: (response: T) => void) => void,
    onResponse: (response: T) => void,
    onBreak: () => void,
    timeoutMs: number,
  ): void {
    const { nodes, prng, runtime } = this.#options;
    const fail = () => onBreak();
    const cancel = runtime.schedule(Math.min(timeoutMs, SILENCE_MS), () => this.#break());
    const respond = (response: T) =>
      this.#downstream.put(prng.exponential(1), () => {
        if (prng.chance(nodes.faultRate / 4)) this.#break();
        if (!this.#open.delete(fail)) return;
        cancel();
        onResponse(response);
      });
    const isLate = prng.chance(nodes.faultRate / 4);
    this.#open.add(fail);
    this.#upstream.put(isLate ? prng.exponential(RETENTION_MS) : prng.pick([0.5, 2]), () => serve(respond));
    if (isLate) runtime.schedule(prng.exponential(50), () => this.#break());
  }

  #break(): void {
    const open = [...this.#open];
    this.isBroken = true;
    this.#open.clear();
    for (const fail of open) fail();
  }
}

/** An item that is delayed holds up those behind it. */
class Stream {
  readonly #runtime: Runtime;
  readonly #items: { isDue: boolean; readonly deliver: () => void }[] = [];

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  put(delayMs: number, deliver: () => void): void {
    const item = { isDue: false, deliver };
    this.#items.push(item);
    this.#runtime.schedule(delayMs, () => {
      item.isDue = true;
      while (this.#items[0]?.isDue) this.#items.shift()!.deliver();
    });
  }
}
