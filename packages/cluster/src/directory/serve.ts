/** Serves other nodes' membership requests. An invalid request never causes a rejected promise. */

import type { DirectoryRefusalCode } from "../errors.ts";
import { ClusterError } from "../errors.ts";
import type { Consensus } from "../ports/consensus.ts";
import type { Admission } from "./command.ts";
import type { CallNode, Directory } from "./directory.ts";
import type { NodeRecordKeeper } from "./membership/node-record.ts";
import type { DirectoryRequest, DirectoryResponse, GroupChange, NodeUsage } from "./request.ts";

export interface ServeContext {
  readonly self: Admission;
  readonly record: NodeRecordKeeper;
  readonly directory: Directory;
  readonly consensusOf: (group: number) => Consensus | undefined;
  readonly call: CallNode;
  readonly usage: () => NodeUsage;
  /** Whether this node should not lead, because it is full or about to stop. */
  readonly isStopping: boolean;
  readonly onRoomReport: (node: number, shortage: string | undefined) => void;
}

export async function serveRequest(
  context: ServeContext,
  request: DirectoryRequest,
  from: number,
): Promise<DirectoryResponse> {
  switch (request.kind) {
    case "hello":
      return greeting(context, from, request.nonce);
    case "join":
      return join(context, request.admission);
    case "fetch": {
      const { state } = context.directory;
      return state === undefined || state.version <= request.after
        ? { kind: "nothingNew" }
        : { kind: "state", state };
    }
    case "change":
      return attempt(async () => {
        const outcome = await context.directory.proposeHere(request.command);
        return outcome === undefined
          ? unavailable("the outcome of the change is not known")
          : { kind: "outcome", outcome };
      });
    case "inspect":
      return inspect(context, request.group);
    case "supportsMigrations":
    case "supportsLostReplicas":
      return { kind: "nothingNew" };
    case "room":
      context.onRoomReport(from, request.shortage);
      return { kind: "nothingNew" };
    case "usage":
      return { kind: "usage", ...context.usage() };
    case "changeGroup":
      return changeGroup(context, request.group, request.change);
  }
}

/**
 * A bootstrap member that was down when the cluster started gets the bootstrap state if it still has the disk
 * that the state names. It has not voted yet, so it may start. If it was removed meanwhile, its groups ignore
 * it, and it learns of its removal from the directory.
 */
function greeting({ self, record }: ServeContext, from: number, nonce: string): DirectoryResponse {
  const { cluster, founding } = record.durable;
  const isAwaited = founding?.members.get(from)?.nonce === nonce;
  return {
    kind: "greeting",
    self,
    clusterId: cluster?.clusterId,
    founding: isAwaited ? founding : undefined,
  };
}

async function join({ directory, call }: ServeContext, admission: Admission): Promise<DirectoryResponse> {
  const { node, nonce } = admission;
  const before = directory.state?.members.get(node);
  if (directory.state === undefined) return unavailable("this node does not know its cluster yet");
  if (before !== undefined && before.state !== "gone" && before.nonce !== nonce) {
    const other = await call(node, { kind: "hello", node, nonce }).catch(() => undefined);
    if (other?.kind === "greeting" && other.self.nonce === before.nonce) {
      return refused(
        "KHONSU_NODE_ID_TAKEN",
        `Node ${node} is a member and alive: choose another number`,
        false,
      );
    }
  }
  return attempt(async () => {
    await directory.change({ kind: "admit", admission });
    return { kind: "outcome", outcome: { kind: "done", version: directory.state?.version ?? 0 } };
  });
}

function inspect({ consensusOf, isStopping }: ServeContext, group: number): DirectoryResponse {
  const consensus = consensusOf(group);
  const membership = consensus?.admin?.membership();
  if (consensus === undefined || membership === undefined)
    return unavailable(`there is no replica of group ${group} here`);
  const { canLead = true, isLeader } = consensus.status();
  return { kind: "group", isLeader, isStopping: isStopping || !canLead, ...membership };
}

async function changeGroup(
  { consensusOf }: ServeContext,
  group: number,
  { kind, replica }: GroupChange,
): Promise<DirectoryResponse> {
  const admin = consensusOf(group)?.admin;
  if (admin === undefined) return unavailable(`there is no replica of group ${group} here`);
  return attempt(async () => {
    if (kind === "transfer") await admin.handOver(replica);
    else await admin.changeMembers(kind, replica);
    return { kind: "groupChanged" };
  });
}

async function attempt(work: () => Promise<DirectoryResponse>): Promise<DirectoryResponse> {
  try {
    return await work();
  } catch (error) {
    const { code, message, retryable } =
      error instanceof Error
        ? (error as ClusterError)
        : new ClusterError("KHONSU_UNAVAILABLE", String(error));
    const isNamed = typeof code === "string" && /^KHONSU_[A-Z_]{1,64}$/.test(code);
    return refused(
      (isNamed ? code : "KHONSU_UNAVAILABLE") as DirectoryRefusalCode,
      message,
      !isNamed || retryable,
    );
  }
}

function unavailable(message: string): DirectoryResponse {
  return refused("KHONSU_UNAVAILABLE", `The request was not executed: ${message}`, true);
}

function refused(code: DirectoryRefusalCode, message: string, retryable: boolean): DirectoryResponse {
  return { kind: "refused", refusal: { code, message, retryable } };
}
