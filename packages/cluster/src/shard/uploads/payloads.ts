/** The payloads of a transaction: the encoded rows in its writes, which an upload can carry for it. */
import type { KeyOperation, ShardTransaction, Write } from "../transaction.ts";

/** Visits the payloads in a fixed order, and returns the writes with the results in their place. */
export function mapPayloads(
  writes: readonly Write[],
  replace: (payload: Uint8Array, position: number, write: Write) => Uint8Array,
): Write[] {
  let position = 0;
  return writes.map((write) => ({
    ...write,
    operation: mapOperation(write.operation, (payload) => replace(payload, position++, write)),
  }));
}

function mapOperation(operation: KeyOperation, replace: (payload: Uint8Array) => Uint8Array): KeyOperation {
  switch (operation.kind) {
    case "put":
      return { kind: "put", value: replace(operation.value) };
    case "merge": {
      // TB-15: the indexes that were built for a step are found by its identity.
      const steps = operation.steps.map((step) => {
        const rows = replace(step.rows);
        return rows === step.rows ? step : { ...step, rows };
      });
      return { kind: "merge", steps };
    }
    case "rows": {
      const steps = operation.steps.map((step) => ({
        ...step,
        put: step.put && replace(step.put),
        deleted: step.deleted && replace(step.deleted),
      }));
      return { ...operation, steps };
    }
    default:
      return operation;
  }
}

/** The size of the uploads that the transaction refers to. @internal */
export function uploadedBytes({ uploads }: ShardTransaction): number {
  return uploads?.reduce((sum, { bytes }) => sum + bytes, 0) ?? 0;
}

/** A low estimate of how fast a shard combines and indexes uploaded rows. */
const APPLIED_BYTES_PER_MS = 2000;

/** The time that the shards may need for the uploaded rows of a commit, in milliseconds. @internal */
export function uploadApplyMs(requests: ReadonlyMap<number, ShardTransaction>): number {
  let bytes = 0;
  for (const request of requests.values()) bytes += uploadedBytes(request);
  return bytes / APPLIED_BYTES_PER_MS;
}

/** If the coordinator and its client both die, the locks of a load stay for at most this long. */
const GRACE_MAX_MS = 120_000;

/** UP-11: how long a prepared transaction may stay undecided before anyone doubts it, in milliseconds. */
export function graceMs(prepared: { readonly transaction: ShardTransaction } | undefined): number {
  return Math.min(prepared?.transaction.applyMs ?? 0, GRACE_MAX_MS);
}
