// A simple correct transport, with which the suite itself is tested. It passes bytes between nodes within one
// process.
import {
  decodeShardRequest,
  decodeShardResponse,
  encodeShardRequest,
  encodeShardResponse,
  type Transport,
} from "@khonsu/cluster";
import type { Serve, TransportNetwork } from "./harness.ts";

/** The faults that the transport can have. */
export const FAULTS = [
  "matches responses to requests by their order",
  "never reports an unreachable node",
  "drops pending requests when a node stops",
  "fails all requests when one node stops",
  "cuts large messages",
  "mixes up shards",
  "allows only one request at a time",
  "stops at the first failure",
  "delivers old responses to the next node with that number",
] as const;

export type Fault = (typeof FAULTS)[number];

interface Node {
  readonly serve: Serve;
  readonly gone: Promise<never>;
  readonly stop: (error: Error) => void;
  isStopped: boolean;
}

export class MemoryNetwork implements TransportNetwork {
  readonly #fault: Fault | undefined;
  readonly #nodes = new Map<number, Node>();
  #queue: Promise<unknown> = Promise.resolve();
  #isBroken = false;

  constructor(fault?: Fault) {
    this.#fault = fault;
  }

  async start(id: number, serve: Serve): Promise<Transport> {
    let stop: (error: Error) => void = () => {};
    const gone = new Promise<never>((_, reject) => {
      stop = reject;
    });
    gone.catch(() => {});
    this.#nodes.set(id, { serve, gone, stop, isStopped: false });
    return { ask: (to, shard, request) => this.#call(to, shard, encodeShardRequest(request)) };
  }

  stop(id: number): void {
    const node = this.#nodes.get(id)!;
    node.isStopped = true;
    const others =
      this.#fault === "fails all requests when one node stops" ? [...this.#nodes.values()] : [node];
    if (this.#fault !== "drops pending requests when a node stops") {
      for (const each of others) each.stop(new Error(`Node ${id} has gone away`));
    }
  }

  async #call(to: number, shard: number, request: Uint8Array) {
    const node = this.#nodes.get(to);
    if (node === undefined || node.isStopped || this.#isBroken) {
      if (this.#fault === "never reports an unreachable node") await new Promise(() => {});
      throw new Error(`Node ${to} is not there`);
    }
    const before = this.#queue;
    const responding = this.#respond(node, shard, request, before);
    this.#queue = Promise.allSettled([before, responding]);
    const response = await Promise.race([responding, node.gone]);
    if (this.#fault === "matches responses to requests by their order") await before;
    return decodeShardResponse(response);
  }

  async #respond(
    node: Node,
    shard: number,
    request: Uint8Array,
    before: Promise<unknown>,
  ): Promise<Uint8Array> {
    if (this.#fault === "allows only one request at a time") await before;
    await null;
    const isCut = this.#fault === "cuts large messages" && request.length > 65_536;
    const called = decodeShardRequest(isCut ? request.slice(0, 65_536) : request);
    try {
      const response = await node.serve(this.#fault === "mixes up shards" ? 0 : shard, called);
      if (node.isStopped && this.#fault === "delivers old responses to the next node with that number") {
        const successor = [...this.#nodes.values()].at(-1)!;
        this.#nodes.set(2, { ...successor, serve: async () => response });
      }
      return encodeShardResponse(response);
    } catch (error) {
      if (this.#fault === "stops at the first failure") this.#isBroken = true;
      throw error;
    }
  }
}
