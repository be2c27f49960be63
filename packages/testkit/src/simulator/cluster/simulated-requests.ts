// Sends requests and responses over the simulated network as bytes. Both may be lost, duplicated or delayed.
// A response that arrives too late is ignored.

import type { NodeName } from "../network.ts";
import type { NodeProcess } from "./node-machine.ts";

/** A request to a shard, or to the directory of a node. */
export type SimulatedRequest =
  { readonly channel: "shard"; readonly shard: number } | { readonly channel: "directory" };

export type RequestPacket =
  | {
      readonly kind: "request";
      readonly id: number;
      readonly to: SimulatedRequest;
      readonly bytes: Uint8Array;
    }
  | { readonly kind: "response"; readonly id: number; readonly bytes: Uint8Array }
  | { readonly kind: "failed"; readonly id: number; readonly error: unknown };

interface Waiting {
  readonly process: NodeProcess;
  readonly resolve: (bytes: Uint8Array) => void;
  readonly reject: (error: unknown) => void;
}

export class SimulatedRequests {
  readonly #send: (from: NodeName, to: NodeName, packet: RequestPacket) => void;
  readonly #waiting = new Map<number, Waiting>();
  #last = 0;

  constructor(send: (from: NodeName, to: NodeName, packet: RequestPacket) => void) {
    this.#send = send;
  }

  call(
    from: number,
    process: NodeProcess,
    node: number,
    to: SimulatedRequest,
    bytes: Uint8Array,
  ): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      if (process.isOver) return;
      this.#last += 1;
      this.#waiting.set(this.#last, { process, resolve, reject });
      this.#send(from, node, { kind: "request", id: this.#last, to, bytes });
    });
  }

  /** Handles a request at `node`, in `process`. */
  serve(
    node: number,
    process: NodeProcess,
    from: NodeName,
    id: number,
    respond: () => Promise<Uint8Array>,
  ): void {
    process.run(() => {
      const back = (packet: RequestPacket) => {
        if (!process.isOver) this.#send(node, from, packet);
      };
      respond().then(
        (bytes) => back({ kind: "response", id, bytes }),
        (error: unknown) => back({ kind: "failed", id, error }),
      );
    });
  }

  receive(packet: Exclude<RequestPacket, { kind: "request" }>): void {
    const waiting = this.#waiting.get(packet.id);
    if (waiting === undefined) return;
    waiting.process.run(() => {
      if (!this.#waiting.delete(packet.id)) return;
      if (packet.kind === "response") waiting.resolve(packet.bytes);
      else waiting.reject(packet.error);
    });
  }
}
