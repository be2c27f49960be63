/**
 * Whether the shard that grants advisory locks responds (TX-65). A request may wait in its queue for a
 * second, so silence alone shows nothing. After a short one the client sends a request that never waits.
 */
import { memoize } from "@khonsu/core/internal";
import { BEFORE_ANY } from "@khonsu/core/isolation";
import { type AdvisoryLockRequest, LOCK_SHARD } from "../../ports/advisory-lock-request.ts";
import type { LockResponse } from "../../ports/messages.ts";
import type { ShardAccess, ShardClient } from "../../ports/shard-access.ts";
import { within } from "../../time/pause.ts";

/** How long the client waits before it sends a probe, and then for the response, in milliseconds. */
const SILENCE_MS = 250;
/** Releases a lock that nobody holds. */
const PROBE: AdvisoryLockRequest = { token: 0, since: BEFORE_ANY, written: [], read: [] };

interface Health {
  isDown: boolean;
  /** By the runtime's clock. */
  respondedAt: number;
  /** Resolves once the pending probe has a response, or has failed. */
  probe: Promise<unknown> | undefined;
}

const healthOf = memoize((_: ShardAccess): Health => ({ isDown: false, respondedAt: 0, probe: undefined }));

/** Undefined if the shard cannot be reached. An attempt that needs it then fails with the reason. */
export async function sendLockRequest(
  { runtime, shards }: ShardClient,
  shard: number,
  request: AdvisoryLockRequest,
): Promise<LockResponse | undefined> {
  const response = await shards.ask(shard, { kind: "turn", request }).catch(() => undefined);
  if (response?.kind !== "turn") return undefined;
  if (shard === LOCK_SHARD) {
    const health = healthOf(shards);
    health.isDown = false;
    health.respondedAt = runtime.now();
  }
  return response;
}

/** If so, it probes the shard in the background, so that a later transaction can return to it. */
export function isLockShardDown(client: ShardClient): boolean {
  const { isDown } = healthOf(client.shards);
  if (isDown) void probe(client);
  return isDown;
}

/** The response of the lock shard, or undefined as soon as that shard counts as down. */
export async function unlessLockShardIsDown(
  client: ShardClient,
  response: Promise<LockResponse | undefined>,
): Promise<LockResponse | undefined> {
  const { runtime, shards } = client;
  const health = healthOf(shards);
  for (let isProbed = false; ;) {
    const begunAt = runtime.now();
    const settled = await within<LockResponse | undefined | "late">(
      runtime,
      SILENCE_MS,
      response,
      () => "late",
    );
    if (settled !== "late") return settled;
    const isSilent = health.respondedAt < begunAt;
    if (isSilent && isProbed) health.isDown = true;
    if (health.isDown) return undefined;
    if (isSilent) void probe(client);
    isProbed = isSilent;
  }
}

function probe(client: ShardClient): Promise<unknown> {
  const health = healthOf(client.shards);
  health.probe ??= sendLockRequest(client, LOCK_SHARD, PROBE).finally(() => {
    health.probe = undefined;
  });
  return health.probe;
}
