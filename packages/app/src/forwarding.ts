/**
 * Passes a call to the leader of its route, where its reads are local and it shares a batch with the calls
 * from all other nodes. This only saves work: any node can run any call as a client of the cluster, and does
 * if forwarding fails (AP-13).
 */
import type { Runtime } from "@khonsu/core";
import { codeOf } from "@khonsu/core/errors";
import type { AppFunction } from "./definition.ts";
import { IN_DOUBT } from "./execution/call.ts";
import type { Position } from "./order/position.ts";
import { ReceivedPositions } from "./order/received-positions.ts";
import { errorCodeOf, isRefusal } from "./reply.ts";
import { routeFor } from "./route.ts";
import type { CallRequest, RunningApp } from "./running-app.ts";

export interface ForwardedCall extends CallRequest {
  /** How many nodes have passed the call on. Default: 0. */
  readonly hops?: number;
  /** AP-23: the id of the call's position on the sending node, and that of its predecessor's. */
  readonly positionId?: string | undefined;
  readonly afterId?: string | undefined;
}

export interface ForwardingOptions {
  readonly self: number;
  readonly runtime: Runtime;
  /** The leader of the key's shard, or else another of its replicas; undefined if neither is reachable. */
  readonly nodeOf: (key: string) => number | undefined;
  readonly send: (to: number, body: string) => Promise<string>;
}

/** A node without a replica may not know the leader, so a call may pass through a follower. */
const HOPS_MAX = 2;
/** The interval at which a forwarded call checks whether its leader has been replaced, in milliseconds. */
const LEADER_CHECK_MS = 100;
/**
 * How many such intervals a call waits for a leader. If the nodes ran their calls themselves during an
 * election, each read would take a round trip afterwards, and their batches would conflict with each other.
 */
const ELECTION_CHECKS = 20;
/** A link serves a limited number of requests at a time, and slow calls must not take them all. */
const FORWARDED_MAX = 4096;

export class Forwarder {
  readonly #options: ForwardingOptions;
  readonly #received: ReceivedPositions;
  /** Keeps the ids of positions apart from those of other processes. */
  readonly #idPrefix: string;
  #positionCount = 0;
  #openCount = 0;

  constructor(options: ForwardingOptions) {
    this.#options = options;
    this.#received = new ReceivedPositions(options.runtime);
    this.#idPrefix = `${Math.floor(options.runtime.random() * 2 ** 52).toString(36)}.`;
  }

  /**
   * Resolves with the reply of the leader, or else with that of `local`. Never rejects.
   * @param position the caller ends it with the reply
   */
  respond(
    call: ForwardedCall,
    definition: AppFunction | undefined,
    local: RunningApp,
    position?: Position,
  ): Promise<string> {
    const { nodeOf, self } = this.#options;
    if (definition === undefined || (call.hops ?? 0) >= HOPS_MAX || this.#openCount >= FORWARDED_MAX)
      return local.serve(call, position);
    const route = routeFor(definition.route, call.args);
    const to = nodeOf(route);
    if (to === self) return local.serve(call, position);
    return this.#forward(call, definition.kind === "query", route, to, local, position);
  }

  /** Like `respond`, for a call from another node. Declines it if its predecessor has not come this way. */
  async respondToPeer(
    call: ForwardedCall,
    definition: AppFunction,
    local: RunningApp,
  ): Promise<string | undefined> {
    if (call.positionId === undefined) return this.respond(call, definition, local);
    const position = this.#received.add(call.positionId, call.afterId);
    if (position === undefined) return undefined;
    const reply = await this.respond(call, definition, local, position);
    position.end(reply, true);
    return reply;
  }

  async #forward(
    call: ForwardedCall,
    isQuery: boolean,
    route: string,
    known: number | undefined,
    local: RunningApp,
    position: Position | undefined,
  ): Promise<string> {
    const isRepeatable = isQuery || call.id !== undefined;
    let mayBeApplied = false;
    let reply = "";
    this.#openCount++;
    let to = known ?? (await this.#leaderBesides(undefined, route));
    for (let isFirst = true; to !== undefined && to !== this.#options.self; isFirst = false) {
      try {
        const leader = to;
        const send = () => this.#send(call, leader, isRepeatable ? route : undefined, position);
        reply = await (position === undefined ? send() : position.sendTo(to, send));
        break;
      } catch (error) {
        // A handler fails only before it runs the call.
        if (codeOf(error) === "KHONSU_PEER_FAILED") break;
        mayBeApplied = !isQuery;
        if (!isRepeatable) reply = IN_DOUBT;
        to = isRepeatable && isFirst ? await this.#leaderBesides(to, route) : undefined;
      }
    }
    this.#openCount--;
    if (reply === "") reply = await local.serve(call, position);
    else local.expectConfirmation(call, reply);
    // AP-10: the caller would conclude from a refusal that the call was not applied.
    return mayBeApplied && isRefusal(errorCodeOf(reply)) ? IN_DOUBT : reply;
  }

  /** Undefined if there is none in time. */
  async #leaderBesides(failed: number | undefined, route: string): Promise<number | undefined> {
    const { nodeOf, runtime } = this.#options;
    for (let checks = 0; checks < ELECTION_CHECKS; checks++) {
      const leader = nodeOf(route);
      if (leader !== undefined && leader !== failed) return leader;
      await new Promise<void>((resolve) => runtime.schedule(LEADER_CHECK_MS, resolve));
    }
    return undefined;
  }

  /** @param route if given, the request is abandoned once `to` no longer leads it */
  #send(
    { name, args, caller, id, hops = 0 }: ForwardedCall,
    to: number,
    route: string | undefined,
    position: Position | undefined,
  ) {
    const { nodeOf, runtime, send } = this.#options;
    return new Promise<string>((resolve, reject) => {
      let checksWithout = 0;
      const checkLeader = (): void => {
        const leader = nodeOf(route!);
        // A busy follower may lose its leader for a moment.
        checksWithout = leader === undefined ? checksWithout + 1 : 0;
        if ((leader ?? to) === to && checksWithout < ELECTION_CHECKS)
          cancel = runtime.schedule(LEADER_CHECK_MS, checkLeader);
        else reject(new Error(`Node ${to} no longer leads`));
      };
      if (position !== undefined) position.id ??= this.#idPrefix + this.#positionCount++;
      const [positionId, afterId] = [position?.id, position?.previous?.id];
      const call: ForwardedCall = { name, args, caller, id, hops: hops + 1, positionId, afterId };
      const sent = send(to, JSON.stringify(call));
      let cancel = route === undefined ? undefined : runtime.schedule(LEADER_CHECK_MS, checkLeader);
      sent.then(
        (response) => {
          cancel?.();
          resolve(response);
        },
        (error) => {
          cancel?.();
          reject(error);
        },
      );
    });
  }
}

/** @param respond resolves with undefined to decline the call, which its sender then runs itself */
export async function serveForwarded(
  body: string,
  respond: (call: ForwardedCall) => Promise<string | undefined>,
): Promise<string> {
  return (await respond(JSON.parse(body))) ?? "";
}
