import { ClusterError } from "../../errors.ts";
import type { ClusterLayout } from "../../placement/cluster-layout.ts";
import { jittered, pause } from "../../time/pause.ts";
import type { Admission } from "../command.ts";
import type { MemberContext } from "../directory.ts";
import { toError } from "../directory.ts";
import type { DirectoryResponse } from "../request.ts";
import type { DirectoryState } from "../state.ts";
import { bootstrapState, FIRST_INCARNATION } from "./bootstrap.ts";
import type { NodeRecordKeeper, OpenedReplica } from "./node-record.ts";

export interface RegistrationOptions extends Omit<MemberContext, "self" | "directory"> {
  readonly self: Admission;
  /**
   * All bootstrap members including this node; the list must be the same on each. Undefined if the node joins
   * an existing cluster.
   */
  readonly founders: readonly number[] | undefined;
  /** Other nodes that may be members. */
  readonly seeds: readonly number[];
  readonly layout: ClusterLayout;
  readonly record: NodeRecordKeeper;
  /** Generates a unique cluster id. */
  readonly drawId: () => string;
}

type Greeting = Extract<DirectoryResponse, { kind: "greeting" }>;

const AGAIN_MS = 200;

/**
 * Resolves with a state in which this node is a member, after storing it in the node's record.
 *
 * @throws ClusterError `KHONSU_CLUSTER_MISMATCH`, `KHONSU_INVALID_OPTION`, or the code with which the cluster
 * rejected the node
 */
export async function registerNode(options: RegistrationOptions): Promise<DirectoryState> {
  for (;;) {
    const state = await tryOnce(options);
    if (state !== undefined) return state;
    if (options.isClosed())
      throw new ClusterError("KHONSU_UNAVAILABLE", "The node was closed before it became a member");
    await pause(options.runtime, jittered(options.runtime, AGAIN_MS));
  }
}

async function tryOnce(options: RegistrationOptions): Promise<DirectoryState | undefined> {
  const { self, founders, seeds } = options;
  const others = [...new Set([...seeds, ...(founders ?? [])])].filter((node) => node !== self.node);
  const greetings = (await Promise.all(others.map((node) => greet(options, node)))).filter(
    (each) => each !== undefined,
  );
  const clusters = new Set(greetings.map(({ clusterId }) => clusterId).filter((id) => id !== undefined));
  if (clusters.size > 1) {
    throw new ClusterError(
      "KHONSU_CLUSTER_MISMATCH",
      `Node ${self.node} was given members of several clusters: ${[...clusters].join(", ")}`,
    );
  }
  const bootstrapped = greetings.find(({ founding }) => founding !== undefined)?.founding;
  if (bootstrapped !== undefined) return becomeInitialMember(options, bootstrapped);
  for (const greeting of greetings) {
    if (greeting.clusterId === undefined) continue;
    const state = await join(options, greeting.self.node);
    if (state !== undefined) return state;
  }
  if (clusters.size > 0 || founders === undefined || Math.min(...founders) !== self.node) return undefined;
  const present = founders.flatMap((node) =>
    node === self.node ? [self] : greetings.map((each) => each.self).filter((each) => each.node === node),
  );
  if (present.length < founders.length) return undefined;
  return becomeInitialMember(options, bootstrapState(options.drawId(), present, options.layout));
}

async function greet({ call, self }: RegistrationOptions, node: number): Promise<Greeting | undefined> {
  try {
    const response = await call(node, { kind: "hello", node: self.node, nonce: self.nonce });
    return response.kind === "greeting" && response.self.node === node ? response : undefined;
  } catch {
    return undefined;
  }
}

/** Stores the bootstrap state and this node's replicas in it. The node may vote in them afterwards. */
async function becomeInitialMember(
  { record, self }: RegistrationOptions,
  founding: DirectoryState,
): Promise<DirectoryState> {
  const member = founding.members.get(self.node);
  if (member?.nonce !== self.nonce)
    throw new Error("Invariant PL-8: a bootstrap member is in the bootstrap state with its own nonce");
  const replicas = [...founding.groups.values()].flatMap(({ group, replicas: all }): OpenedReplica[] =>
    all
      .filter(({ node }) => node === self.node)
      .map(({ incarnation }) => ({ group, incarnation, isFounder: true, isOpened: false })),
  );
  const cluster = { clusterId: founding.clusterId, incarnation: member.incarnation };
  await record.change((current) => ({ ...current, cluster, founding, replicas, version: founding.version }));
  return founding;
}

/** Asks a member for admission. Resolves with undefined if there is no response yet. */
async function join(
  { call, self, record }: RegistrationOptions,
  through: number,
): Promise<DirectoryState | undefined> {
  try {
    const response = await call(through, { kind: "join", admission: self });
    if (response.kind === "refused" && !response.refusal.retryable) throw toError(response.refusal);
    if (response.kind !== "outcome") return undefined;
    if (response.outcome.kind === "refused") throw toError(response.outcome.refusal);
    const fetched = await call(through, { kind: "fetch", after: 0 });
    const state = fetched.kind === "state" ? fetched.state : undefined;
    const member = state?.members.get(self.node);
    if (state === undefined || member?.nonce !== self.nonce) return undefined;
    // A late bootstrap member starts from the bootstrap state, which another one has. Its replicas may vote,
    // which those of a joining node could not.
    if (member.incarnation === FIRST_INCARNATION) return undefined;
    const cluster = { clusterId: state.clusterId, incarnation: member.incarnation };
    await record.change((current) => ({ ...current, cluster }));
    return state;
  } catch (error) {
    if (error instanceof ClusterError && !error.retryable) throw error;
    return undefined;
  }
}
