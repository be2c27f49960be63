/**
 * Passes a call to the leader of its route, where its reads are local and it shares a batch with the calls
 * from all other nodes. This only saves work: any node can run any call as a client of the cluster, and does
 * if forwarding fails (AP-13).
 */
import type { Runtime } from "@khonsu/core";
import { codeOf } from "@khonsu/core/errors";
import type { AppFunction } from "./definition.ts";
import { IN_DOUBT } from "./execution/call.ts";
import { errorCodeOf, isRefusal } from "./reply.ts";
import { routeFor } from "./route.ts";
import type { CallRequest, RunningApp } from "./running-app.ts";

export interface ForwardedCall extends CallRequest {
  /** How many nodes have passed the call on. Default: 0. */
  readonly hops?: number;
}

export interface ForwardingOptions {
  readonly self: number;
  readonly runtime: Runtime;
  /** The leader of the key's shard, or else another of its replicas; undefined if neither is known. */
  readonly nodeOf: (key: string) => number | undefined;
  readonly send: (to: number, body: Uint8Array) => Promise<Uint8Array>;
}

/** A node without a replica does not know the leader, so a call may pass through a follower. */
const HOPS_MAX = 2;
/** The interval at which a forwarded call checks whether its leader has been replaced, in milliseconds. */
const LEADER_CHECK_MS = 100;
/** A link serves a limited number of requests at a time, and slow calls must not take them all. */
const FORWARDED_MAX = 4096;
const [encoder, decoder] = [new TextEncoder(), new TextDecoder()];

export class Forwarder {
  readonly #options: ForwardingOptions;
  #openCount = 0;

  constructor(options: ForwardingOptions) {
    this.#options = options;
  }

  /** Resolves with the reply of the leader, or else with that of `local`. Never rejects. */
  respond(call: ForwardedCall, definition: AppFunction | undefined, local: RunningApp): Promise<string> {
    const { nodeOf, self } = this.#options;
    if (definition === undefined || (call.hops ?? 0) >= HOPS_MAX || this.#openCount >= FORWARDED_MAX)
      return local.respond(call);
    const route = routeFor(definition.route, call.args);
    const to = nodeOf(route);
    if (to === undefined || to === self) return local.respond(call);
    return this.#forward(call, definition.kind === "query", route, to, local);
  }

  async #forward(call: ForwardedCall, isQuery: boolean, route: string, to: number, local: RunningApp) {
    const isRepeatable = isQuery || call.id !== undefined;
    let mayBeApplied = false;
    try {
      const reply = await this.#send(call, to, isRepeatable ? route : undefined);
      if (reply !== "") {
        if (!isQuery) local.expectConfirmation(call, reply);
        return reply;
      }
    } catch (error) {
      // A handler fails only before it runs the call, for example on a node of an earlier release.
      mayBeApplied = !isQuery && codeOf(error) !== "KHONSU_PEER_FAILED";
    }
    if (mayBeApplied && !isRepeatable) return IN_DOUBT;
    const reply = await local.respond(call);
    // AP-10: the caller would conclude from a refusal that the call was not applied.
    return mayBeApplied && isRefusal(errorCodeOf(reply)) ? IN_DOUBT : reply;
  }

  /** @param route if given, the request is abandoned once `to` no longer leads it */
  async #send({ name, args, caller, id, hops = 0 }: ForwardedCall, to: number, route: string | undefined) {
    const { nodeOf, runtime, send } = this.#options;
    let cancel = (): void => {};
    this.#openCount++;
    try {
      const response = await new Promise<Uint8Array>((resolve, reject) => {
        const checkLeader = (): void => {
          if (nodeOf(route!) === to) cancel = runtime.schedule(LEADER_CHECK_MS, checkLeader);
          else reject(new Error(`Node ${to} no longer leads`));
        };
        if (route !== undefined) cancel = runtime.schedule(LEADER_CHECK_MS, checkLeader);
        const call: ForwardedCall = { name, args, caller, id, hops: hops + 1 };
        send(to, encoder.encode(JSON.stringify(call))).then(resolve, reject);
      });
      return decoder.decode(response);
    } finally {
      this.#openCount--;
      cancel();
    }
  }
}

/** @param respond resolves with undefined to decline the call, which its sender then runs itself */
export async function serveForwarded(
  body: Uint8Array,
  respond: (call: ForwardedCall) => Promise<string | undefined>,
): Promise<Uint8Array> {
  return encoder.encode((await respond(JSON.parse(decoder.decode(body)))) ?? "");
}
