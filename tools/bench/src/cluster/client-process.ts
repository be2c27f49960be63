/**
 * Runs the clients of a benchmark in a process of their own. Their work then does not count as the suite's,
 * and they get a core if there is a free one.
 */
import { replyToParent } from "../child.ts";
import { concurrently } from "../concurrently.ts";
import { BATCH, SEALED } from "../one-row.ts";
import { pickKeys } from "../workload.ts";
import type { ClientOperation, FromClient, ToClient } from "./client-messages.ts";
import { type KeyClient, openKeyClient } from "./key-client.ts";
import { KEY_MAP } from "./khonsu-cluster.ts";
import { Probe } from "./probe.ts";

const KEYS_MIN = 10_000;
const ATTEMPTS_MAX = 10;

let keys: readonly string[] = [];
let next = pickKeys(keys);
let client: KeyClient | undefined;
let probe: Probe | undefined;

/** Two different keys. */
function pair(): [string, string] {
  const a = next();
  for (;;) {
    const b = next();
    if (a !== b) return [a, b];
  }
}

function keysIn(shards: readonly number[]): string[] {
  return keys.filter((key) => shards.includes(KEY_MAP.shardOf(key)));
}

function operationOf(
  opened: KeyClient,
  operation: ClientOperation,
  shards: readonly number[] | undefined,
): () => Promise<unknown> {
  if (operation === "write") {
    const own = shards === undefined ? next : pickKeys(keysIn(shards));
    return () => withRetries(() => opened.write(own()));
  }
  if (operation === "read") return () => withRetries(() => opened.read(next()));
  return () => withRetries(() => opened[operation](...pair()));
}

/**
 * Retries an operation that timed out on a busy machine; the wait counts in its latency. Every operation is
 * safe to repeat.
 */
async function withRetries(operation: () => Promise<unknown>): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      await operation();
      return;
    } catch (error) {
      if (attempt === ATTEMPTS_MAX) throw error;
    }
  }
}

async function respond(message: ToClient): Promise<FromClient> {
  if (message.kind === "open") {
    const { cluster: kind, addresses } = message;
    client = await openKeyClient({ kind, addresses, batch: BATCH, bytes: SEALED });
    keys = Array.from({ length: Math.max(KEYS_MIN, message.keys) }, (_, index) => `key/${index}`);
    next = pickKeys(keys);
    let loaded = 0;
    await concurrently(64, () => {
      const key = keys[loaded++]!;
      return withRetries(() => client!.write(key));
    })(message.keys, []);
    return { kind: "done" };
  }
  if (client === undefined) throw new Error("The client is not open");
  if (message.kind === "run") {
    const latencies: number[] = [];
    const { operation, count, inFlight, shards } = message;
    const before = process.cpuUsage();
    await concurrently(inFlight, operationOf(client, operation, shards))(count, latencies);
    const { user, system } = process.cpuUsage(before);
    return { kind: "ran", latencies, cpuSeconds: (user + system) / 1e6 };
  }
  if (message.kind === "probe") {
    probe = new Probe(client.write.bind(client, message.key));
    await probe.begin();
    return { kind: "done" };
  }
  if (message.kind === "gap" || message.kind === "longest") {
    if (probe === undefined) throw new Error("There is no probe");
    const milliseconds = message.kind === "gap" ? await probe.gap() : await probe.end();
    probe = undefined;
    return { kind: "gap", milliseconds };
  }
  await client.close();
  return { kind: "done" };
}

replyToParent(respond);
