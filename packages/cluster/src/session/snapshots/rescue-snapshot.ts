/**
 * The snapshot of a rescue, used when the timestamps of TX-34 are below a GC threshold. It has the
 * newest state of every shard (TX-47), and a report of the commits that this splits (TX-48).
 */
import type { TransactionId } from "@khonsu/2pc";
import { TransactionMap } from "@khonsu/2pc/internal";
import { BEFORE_ANY, type CommitTimestamp, TIMESTAMP_MAX } from "@khonsu/core/isolation";
import { ClusterError } from "../../errors.ts";
import type { KnownOutcome, PreparedSummary, RescueFacts } from "../../ports/messages.ts";
import type { ShardAccess } from "../../ports/shard-access.ts";
import type { ReadRequest } from "../../shard/read.ts";
import { type Part, shardsWithKeys } from "../parts.ts";
import { type RenewalOptions, renewLease } from "./lease-renewal.ts";
import { isReadIn, partsWithin, rescueParts } from "./rescue-parts.ts";
import { type RescuedShard, RescueReport } from "./rescue-report.ts";
import { checkedAge, fetchSafeTimestamp, type StaleSnapshot } from "./stale-snapshot.ts";

export interface RescueSnapshot extends StaleSnapshot {
  readonly report: RescueReport;
  /** Where the keys of `part` are read. Undefined: all keys are read at their owners in the layout. */
  partsReplacing(part: Part): Part[] | undefined;
  requestFor(part: Part, request: ReadRequest): ReadRequest;
}

type Reader = Pick<RenewalOptions, "lastReadAt" | "runtime" | "shards">;
type ShardFacts = RescueFacts & { readonly shard: number; readonly ageMs: number };

/** How often a shard with a majority is asked to advance its clock. After that it is read as it is. */
const ADVANCES_MAX = 8;

/**
 * @throws ClusterError as `takeStaleSnapshot` and `fetchSafeTimestamp`; `KHONSU_SNAPSHOT_TOO_OLD` if the
 * replicas that respond change
 */
export async function takeRescueSnapshot(reader: Reader, maxAgeMs?: number): Promise<RescueSnapshot> {
  const { shards } = reader;
  const { keys, shardCount } = shards.placement;
  let responses = await firstResponses(shards);
  const reached = () => responses.map(({ held, shard }) => ({ shard, epochMin: held?.epoch }));
  const latest = Math.max(0, ...responses.map(({ clock }) => clock)) as CommitTimestamp;
  const isLagging = ({ clock, hasMajority }: ShardFacts) => hasMajority && clock < latest;
  for (let round = 0; round < ADVANCES_MAX && responses.some(isLagging); round++)
    responses = await call(shards, reached(), latest, []);
  const times = Array.from<CommitTimestamp | undefined>({ length: shardCount });
  for (const { shard, clock } of responses) times[shard] = Math.min(clock, latest) as CommitTimestamp;

  // The outcomes are looked up last. A home that has reached `latest` commits nothing more at or below it.
  const undecided = ({ prepared, shard }: ShardFacts) =>
    prepared.filter((each) => each.timestamp <= times[shard]!);
  const cut = times.map((time) => time ?? TIMESTAMP_MAX);
  const details = await call(shards, reached(), latest, cut, responses.flatMap(undecided));
  if (shards.placement.keys !== keys) return takeRescueSnapshot(reader, maxAgeMs);
  const held = keys && responses.some((each) => each.held) ? rescueParts(keys, responses, latest) : undefined;
  const isRead = ({ shard }: ShardFacts) => isReadIn(held, shard);
  const ageMs = checkedAge(responses.filter(isRead), maxAgeMs);
  if (details.length < responses.length || details.some(({ clock, shard }) => clock < times[shard]!)) {
    const message = "Cannot read: a replica stopped responding while the snapshot was taken";
    throw new ClusterError("KHONSU_SNAPSHOT_TOO_OLD", message, { retryable: true });
  }

  const outcomes = bestOutcomes(details);
  const rescued = responses.map(
    (facts, i): RescuedShard => ({
      ...facts,
      readAt: times[facts.shard]!,
      shared: details[i]!.shared,
      prepared: undecided(facts).map((each) => {
        const outcome = outcomes.get(each.id);
        const isIncluded = outcome?.kind === "committed" && outcome.timestamp <= latest;
        const committedAt = isIncluded ? outcome.timestamp : undefined;
        return { ...each, committedAt, isForgotten: outcome?.kind === "expired" };
      }),
    }),
  );
  const assumed = new Map(rescued.map(({ shard, prepared }) => [shard, prepared]));
  const report = new RescueReport(rescued, held);
  // A rescue may take long, while the shards that have a majority still collect garbage.
  const only = report.shards.filter((each) => each.hasMajority).map(({ shard }) => shard);
  const epochs = new Map(held?.parts.map(({ epoch, shard }) => [shard, epoch]));
  renewLease({ ...reader, only, epochs, snapshot: latest });
  const partsReplacing = (part: Part) => held && partsWithin(held, part);
  const requestFor = ({ origin: { keptOf } = {}, shard }: Part, request: ReadRequest) =>
    keptOf === undefined ? { ...request, assumed: assumed.get(shard) } : { ...request, keptOf };
  return { times, ageMs, keys, report, partsReplacing, requestFor };
}

/**
 * SH-23: if an owner has no replica at its epoch, any replica of it and of the former owners may have its
 * keys. Only then do the requests have a field that older nodes refuse.
 */
async function firstResponses(shards: ShardAccess): Promise<ShardFacts[]> {
  const { keys, shardCount } = shards.placement;
  const owners = shardsWithKeys(shards.placement).map((shard) => ({ shard }));
  const current = await call(shards, owners, BEFORE_ANY, []);
  if (current.length === owners.length || keys === undefined || keys.migrations.length === 0) return current;
  const all = Array.from({ length: shardCount }, (_, shard) => ({
    shard,
    epochMin: current.some((each) => each.shard === shard) ? keys.epochOf(shard) : 0,
  }));
  return call(shards, all, BEFORE_ANY, []).catch((error: unknown) => {
    if (error instanceof ClusterError && error.code === "KHONSU_REQUEST_MALFORMED") return current;
    throw error;
  });
}

/** A participant that remembers the outcome outranks one that has forgotten it. */
function bestOutcomes(responses: readonly ShardFacts[]): TransactionMap<KnownOutcome> {
  const best = new TransactionMap<KnownOutcome>();
  for (const outcome of responses.flatMap(({ outcomes }) => outcomes))
    if ((best.get(outcome.id)?.kind ?? "expired") === "expired") best.set(outcome.id, outcome);
  return best;
}

/** The responses of those `called` that can be reached, in order. */
async function call(
  shards: ShardAccess,
  called: readonly { readonly shard: number; readonly epochMin?: number | undefined }[],
  since: CommitTimestamp,
  cut: readonly CommitTimestamp[],
  undecided: readonly PreparedSummary[] = [],
): Promise<ShardFacts[]> {
  const responses = called.map(async ({ epochMin, shard }) => {
    const ids: TransactionId[] = undecided
      .filter((each) => each.participants.includes(shard))
      .map(({ id }) => id);
    const response = await fetchSafeTimestamp(shards, shard, { since, cut, rescue: { ids, epochMin } });
    return response?.rescue === undefined ? [] : [{ ...response.rescue, shard, ageMs: response.ageMs }];
  });
  return (await Promise.all(responses)).flat();
}
