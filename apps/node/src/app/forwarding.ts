/**
 * Passes a call to the leader of its route, where its reads are local and it shares a batch with the calls
 * from all other nodes. This only saves work: any node can run any call as a client of the cluster, and does
 * if forwarding fails (AP-13).
 */
import type { AppFunction, CallRequest } from "@khonsu/app";
import { IN_DOUBT } from "@khonsu/app/internal";
import type { Runtime } from "@khonsu/core";
import { codeOf } from "@khonsu/core/errors";

/** The channel between nodes for calls. The number is that of the format of its messages. */
export const APP_CHANNEL = "app.v1";

export interface ForwardedCall extends CallRequest {
  /** How many nodes have passed the call on. */
  readonly hops: number;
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

/** @returns the reply; undefined if this node has to run the call */
export async function forward(
  call: ForwardedCall,
  { kind, route }: AppFunction,
  options: ForwardingOptions,
): Promise<string | undefined> {
  const to = options.nodeOf(route);
  if (to === undefined || to === options.self || call.hops >= HOPS_MAX) return undefined;
  const isRepeatable = kind === "query" || call.id !== undefined;
  const { promise, reject, resolve } = Promise.withResolvers<Uint8Array>();
  let cancel = (): void => {};
  const checkLeader = (): void => {
    if (options.nodeOf(route) === to) cancel = options.runtime.schedule(LEADER_CHECK_MS, checkLeader);
    else reject(new Error(`Node ${to} no longer leads`));
  };
  if (isRepeatable) cancel = options.runtime.schedule(LEADER_CHECK_MS, checkLeader);
  options.send(to, Buffer.from(JSON.stringify({ ...call, hops: call.hops + 1 }))).then(resolve, reject);
  try {
    return new TextDecoder().decode(await promise) || undefined;
  } catch (error) {
    // A handler fails only before it runs the call, for example on a node of an earlier release.
    return isRepeatable || codeOf(error) === "KHONSU_PEER_FAILED" ? undefined : IN_DOUBT;
  } finally {
    cancel();
  }
}

/** @param respond resolves with undefined to decline the call, which its sender then runs itself */
export async function serveForwarded(
  body: Uint8Array,
  respond: (call: ForwardedCall) => Promise<string | undefined>,
): Promise<Uint8Array> {
  return Buffer.from((await respond(JSON.parse(new TextDecoder().decode(body)))) ?? "");
}
