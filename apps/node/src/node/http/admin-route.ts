/**
 * `POST /admin/directory` changes the cluster's members and shards, for `khonsu members` and `khonsu shards`.
 * The body is JSON. Every client that may write may use it. It accepts only the type `application/json`. A
 * web page of another origin cannot send that without the node's permission, which the node never gives.
 */
import { ClusterError, type ClusterMember } from "@khonsu/cluster";
import { REPLICAS_MAX, SHARDS_MAX } from "@khonsu/cluster/internal";
import type { NodeRequest, NodeResponse } from "@khonsu/transport-connect/internal";
import { z } from "zod";
import { BEARER_CHALLENGE, type HttpAccess, isReadOnly, unauthenticated } from "./http-access.ts";
import type { HttpRoute } from "./http-routes.ts";

export const ADMIN_PATH = "/admin/directory";
const BODY_BYTES_MAX = 4096;

const node = z
  .int()
  .min(1)
  .max(2 ** 21 - 1);
const shard = z.int().min(0).max(SHARDS_MAX);
const weight = z.number().positive().max(1000);
const commandSchema = z.discriminatedUnion("kind", [
  z.strictObject({ kind: z.literal("remove"), node }),
  z.strictObject({ kind: z.literal("update"), node, weight }),
  z.strictObject({ kind: z.literal("setReplicas"), replicas: z.int().min(1).max(REPLICAS_MAX) }),
  z.strictObject({
    kind: z.literal("split"),
    shard,
    parts: z.int().min(2).max(SHARDS_MAX).optional(),
    edition: z.uint32().optional(),
  }),
  z.strictObject({ kind: z.literal("merge"), shard, into: shard }),
  z.strictObject({ kind: z.literal("cancel") }),
  z.strictObject({
    kind: z.literal("setGrowth"),
    isAutomatic: z.boolean().optional(),
    bytesMax: z.int().min(1).optional(),
  }),
]);

/** The commands that this route accepts. */
export type AdminCommand = z.infer<typeof commandSchema>;

/** The response to a rejected command. */
export interface AdminRefusal {
  readonly code: string;
  readonly message: string;
  readonly retryable: boolean;
}

/** The parts of a `ClusterMember` that make the changes. */
export interface Changeable {
  readonly directory: Pick<ClusterMember["directory"], "change">;
  readonly changeShards: ClusterMember["changeShards"];
}

export function adminRoute(member: Changeable, access: HttpAccess): HttpRoute {
  return (path, request, response) => {
    if (path !== ADMIN_PATH) return false;
    serve(member, access, request, response).catch(() => response.destroy());
    return true;
  };
}

async function serve(
  member: Changeable,
  access: HttpAccess,
  request: NodeRequest,
  response: NodeResponse,
): Promise<void> {
  const refusal = refusalOf(request, access);
  if (refusal !== undefined) {
    request.resume();
    respond(response, ...refusal);
    return;
  }
  const body = await bodyOf(request);
  // The token may have been revoked while the body arrived.
  const lateRefusal = refusalOf(request, access);
  if (lateRefusal !== undefined) return respond(response, ...lateRefusal);
  const command = body === undefined ? undefined : parse(body);
  if (command === undefined) {
    respond(response, 400, {
      code: "KHONSU_INVALID_OPTION",
      message: "The body is not a change of members or shards",
      retryable: false,
    });
    return;
  }
  try {
    if (command.kind === "remove" || command.kind === "update" || command.kind === "setReplicas") {
      await member.directory.change(command);
    } else if (command.kind === "split") await member.changeShards({ ...command, epoch: command.edition });
    else await member.changeShards(command);
    respond(response, 200, {});
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    const { code, message, retryable } = error;
    respond(response, retryable ? 503 : 409, { code, message, retryable });
  }
}

function refusalOf(
  request: NodeRequest,
  access: HttpAccess,
): readonly [status: number, AdminRefusal] | undefined {
  const { method, headers } = request;
  const refuse = (status: number, code: string, message: string) =>
    [status, { code, message, retryable: false }] as const;
  if (method !== "POST") return refuse(405, "KHONSU_INVALID_OPTION", "Changes of members are posted");
  if (headers["content-type"]?.split(";", 1)[0] !== "application/json")
    return refuse(415, "KHONSU_INVALID_OPTION", "The body must be application/json");
  const reason = unauthenticated(request, access);
  if (reason !== undefined) return refuse(401, "KHONSU_UNAUTHENTICATED", reason);
  if (isReadOnly(request, access))
    return refuse(403, "KHONSU_PERMISSION_DENIED", "Cannot change the cluster: the token is read-only");
  return undefined;
}

/** The request's body; undefined if it is too large. */
async function bodyOf(request: NodeRequest): Promise<string | undefined> {
  const pieces: Buffer[] = [];
  let length = 0;
  for await (const piece of request as AsyncIterable<Buffer>) {
    length += piece.length;
    // Leaving the loop would close the connection before the rejection is sent.
    if (length <= BODY_BYTES_MAX) pieces.push(piece);
  }
  return length > BODY_BYTES_MAX ? undefined : Buffer.concat(pieces).toString();
}

function parse(body: string): AdminCommand | undefined {
  try {
    return commandSchema.safeParse(JSON.parse(body)).data;
  } catch {
    return undefined;
  }
}

function respond(response: NodeResponse, status: number, body: object): void {
  response.statusCode = status;
  if (status === 401) response.setHeader("www-authenticate", BEARER_CHALLENGE);
  response.setHeader("content-type", "application/json");
  response.setHeader("cache-control", "no-store");
  response.end(`${JSON.stringify(body)}\n`);
}
