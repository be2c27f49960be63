/** The checks and conversions of the messages in proto/khonsu/shard/v1/coordinator.proto. */
import type { TransactionId } from "@khonsu/2pc";
import type { CoordinatorRequest } from "../../ports/shard-access.ts";
import { malformed } from "../../protobuf/fields.ts";
import type { ShardTransaction } from "../../shard/transaction.ts";

interface Part {
  readonly shard: number;
  readonly request: ShardTransaction;
}

interface RequestMessage {
  readonly id: TransactionId;
  readonly request:
    | { readonly kind: "commit"; readonly parts: readonly Part[] }
    | { readonly kind: "recover"; readonly participants: readonly number[] };
}

export function fromCoordinatorRequest(call: CoordinatorRequest): RequestMessage {
  if (call.kind === "recover") return { id: call.id, request: call };
  const parts: Part[] = [];
  for (const [shard, request] of call.requests) parts.push({ shard, request });
  if (parts.length > 1) parts.sort((a, b) => a.shard - b.shard);
  return { id: call.id, request: { kind: "commit", parts } };
}

export function toCoordinatorRequest({ id, request }: RequestMessage): CoordinatorRequest {
  if (request.kind === "recover") {
    if (request.participants.includes(id.home))
      return { kind: "recover", id, participants: request.participants };
  } else {
    const requests = new Map<number, ShardTransaction>();
    for (const part of request.parts) requests.set(part.shard, part.request);
    if (requests.has(id.home)) return { kind: "commit", id, requests };
  }
  throw malformed("home is not a participant");
}
