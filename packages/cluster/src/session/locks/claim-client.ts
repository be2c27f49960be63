/**
 * The claims of one `transact` call (TX-56). An advisory lock holds back only those who request one, so a
 * slow transaction would lose each time to fast ones that never conflict. It then claims what its last
 * attempt used, from the leader of each shard. Without a claim the next attempt starts anyway.
 */
import type { TransactionId } from "@khonsu/2pc";
import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";
import { scanPlan } from "@khonsu/core/transactions";
import { type ClaimRequest, type OwnClaim, releaseOf } from "../../ports/claim-request.ts";
import type { RowsRead } from "../../shard/transaction.ts";
import type { Validation } from "../../shard/validate.ts";
import { within } from "../../time/pause.ts";
import type { ClusterState } from "../cluster-state.ts";
import { withoutMarks } from "../read-log.ts";
import type { ClaimPlan, ClaimUsage } from "../retry-policy.ts";
import type { SessionHost } from "../session-host.ts";
import { onlyRowsOf } from "../write-intent.ts";

/** For more rows in one shard it claims their tables too, so that the leader does not stop to lock each. */
const ROWS_MAX = 4096;

type Claimed = Pick<ClaimRequest, "keys" | "ranges" | "rows">;

/** TX-65: how long a claim on a prefix waits for a shard that may be down and not needed, in milliseconds. */
const UNUSED_SHARD_MS = 250;
const NOTHING: Claimed = { keys: [], ranges: [], rows: [] };

/** The claim of one attempt, in all shards. */
class Claim implements OwnClaim {
  readonly token: number;
  readonly #holdMs: number;
  readonly #requestedAt: number;
  readonly #host: SessionHost;
  readonly #since: CommitTimestamp;
  /** The last request to each shard. None rejects. */
  readonly #requests = new Map<number, { readonly claimed: Claimed; readonly sent: Promise<void> }>();
  /** The shards and tokens of the other claims that have refused the commit. */
  readonly #refusedBy = new Set<string>();
  /** Its time runs from the leaders' responses, which wait for earlier writers. */
  #grantedAt = 0;
  #releasedAt: number | undefined = undefined;

  constructor(host: SessionHost, since: CommitTimestamp, holdMs: number) {
    this.token = host.randomId();
    this.#holdMs = holdMs;
    this.#requestedAt = host.runtime.now();
    this.#host = host;
    this.#since = since;
  }

  /** @param used the shards that the last attempt depended on */
  async take(claims: ReadonlyMap<number, Claimed>, used: ReadonlySet<number>): Promise<void> {
    const requests = Array.from(claims, ([shard, claimed]) => {
      const sent = this.#request(shard, claimed);
      return used.has(shard) ? sent : within(this.#host.runtime, UNUSED_SHARD_MS, sent, () => {});
    });
    await Promise.all(requests);
    this.#grantedAt = this.#host.runtime.now();
  }

  #request(shard: number, claimed: Claimed, holdMs = this.#holdMs): Promise<void> {
    const sent = this.#send(shard, { token: this.token, since: this.#since, holdMs, ...claimed });
    this.#requests.set(shard, { claimed, sent });
    return sent;
  }

  async renewAgainst({ home: shard, random }: TransactionId): Promise<boolean> {
    const other = `${shard} ${random}`;
    const leftMs = Math.ceil(this.#grantedAt + this.#holdMs - this.#host.runtime.now());
    if (this.#releasedAt !== undefined || this.#refusedBy.has(other)) return false;
    this.#refusedBy.add(other);
    const claimed = this.#requests.get(shard)?.claimed;
    await (claimed && leftMs > 0 ? this.#request(shard, claimed, leftMs) : this.#request(shard, NOTHING));
    return true;
  }

  /** A release that overtook its request would have no effect. */
  release(): void {
    if (this.#releasedAt !== undefined) return;
    this.#releasedAt = this.#host.runtime.now();
    for (const [shard, { sent }] of this.#requests)
      void sent.then(() => this.#send(shard, releaseOf(this.token)));
  }

  /** Releases the claim, if that has not happened yet. */
  finish(): ClaimUsage {
    const wasReleasedEarly = this.#releasedAt !== undefined;
    this.release();
    const usedMs = Math.min(this.#holdMs, this.#releasedAt! - this.#requestedAt);
    return { holdMs: this.#holdMs, usedMs, wasReleasedEarly };
  }

  async #send(shard: number, request: ClaimRequest): Promise<void> {
    try {
      const response = await this.#host.shards.ask(shard, { kind: "claim", request });
      if (response.kind === "valid" && response.clock !== undefined) this.#host.observe(response.clock);
    } catch {
      // In an outage the attempt itself fails with the reason.
    }
  }
}

export class ClaimClient {
  readonly #host: SessionHost;
  readonly #since: CommitTimestamp;
  #current: Claim | undefined = undefined;
  /** The keys for which the last claim was made. */
  #keys: ReadonlySet<string> | undefined = undefined;
  /** The common prefix of the keys that differed between claims. The next attempt may use yet another. */
  #varyingPrefix: string | undefined = undefined;

  /** Called at the first conflict. */
  constructor(host: SessionHost) {
    this.#host = host;
    this.#since = host.clock.next();
  }

  /** That of the current attempt. */
  get current(): OwnClaim | undefined {
    return this.#current;
  }

  /** Resolves once the writers that came earlier have ended, and the host has seen their commits. */
  take(former: ClusterState, { holdMs, scope }: ClaimPlan): Promise<void> {
    this.#current = new Claim(this.#host, this.#since, holdMs);
    this.#noteKeys(former);
    const prefix = scope === "prefix" ? this.#varyingPrefix : undefined;
    const exact = claimsOf(former, scope !== "rows", undefined);
    const claims = prefix === undefined ? exact : claimsOf(former, true, prefix);
    return this.#current.take(claims, new Set(exact.keys()));
  }

  #noteKeys(state: ClusterState): void {
    const keys = new Set(keysAtRisk(state));
    const earlier = this.#keys ?? keys;
    for (const key of [...keys, ...earlier])
      if (keys.has(key) !== earlier.has(key))
        this.#varyingPrefix = commonPrefix(key, this.#varyingPrefix ?? key);
    this.#keys = keys;
  }

  release(): void {
    this.#current?.release();
  }

  /** Called after each failed attempt. Releases its claim, and returns undefined if it had none. */
  finishAttempt(): ClaimUsage | undefined {
    const usage = this.#current?.finish();
    this.#current = undefined;
    return usage;
  }
}

/** The keys that others can make an attempt lose. A range counts as its first key. */
function keysAtRisk(state: ClusterState): string[] {
  const read = [...certifiedReadsOf(state)].flatMap(([, { reads, ranges, rows = [] }]) => [
    ...[...reads, ...rows].map(({ key }) => key),
    ...ranges.map(({ low }) => low),
  ]);
  return [...read, ...state.writes.entries.map(({ key }) => key)];
}

function certifiedReadsOf(state: ClusterState): Iterable<[shard: number, reads: Validation]> {
  return state.isolation === "serializable" ? state.validations() : [];
}

/** It ends between two characters, because half of a surrogate pair is no valid key. */
function commonPrefix(a: string, b: string): string {
  let prefix = "";
  for (const character of a) {
    if (!b.startsWith(character, prefix.length)) break;
    prefix += character;
  }
  return prefix;
}

/**
 * By shard, what other transactions must not change if this attempt is to commit.
 *
 * @param prefix adds all keys that begin with it
 */
function claimsOf(
  state: ClusterState,
  claimsTables: boolean,
  prefix: string | undefined,
): Map<number, Claimed> {
  const placement = state.followKeys() ?? state.host.shards.placement;
  const used = new Map<number, { keys: string[]; ranges: readonly KeyRange[]; rows: RowsRead[] }>();
  for (const [shard, { reads, ranges, rows = [] }] of certifiedReadsOf(state))
    used.set(shard, { keys: reads.map(({ key }) => key), ranges, rows: [...rows] });
  const usedIn = (shard: number) => {
    if (!used.has(shard)) used.set(shard, { keys: [], ranges: [], rows: [] });
    return used.get(shard)!;
  };
  for (const range of prefix === undefined ? [] : withoutMarks(scanPlan({ prefix }).range)) {
    for (const shard of placement.shardsOf(range)) usedIn(shard).ranges = [...usedIn(shard).ranges, range];
  }
  for (const { key, intent, policy } of state.writes.entries) {
    // A shard nearly always resolves the conflicts of the other policies, but none gets past a lock.
    const mayConflict = policy.onConflict === "fail" || typeof policy.onConflict === "function";
    if (!mayConflict && !claimsTables && state.commitAttempt?.refusal !== "busy") continue;
    const { keys, rows } = usedIn(placement.shardOf(key));
    const buffer = onlyRowsOf(intent);
    const written = [...new Set(buffer?.rows.flatMap((row) => row.key ?? []))];
    if (buffer === undefined) keys.push(key);
    else if (written.length > 0) rows.push({ key, keyColumn: buffer.keyColumn, rows: written });
  }
  return new Map(
    Array.from(used, ([shard, { keys, ranges, rows }]) => {
      const isExact = !claimsTables && rows.reduce((sum, each) => sum + each.rows.length, 0) <= ROWS_MAX;
      const tables = isExact ? [] : rows.map(({ key }) => key);
      return [shard, { keys: [...new Set([...keys, ...tables])], ranges, rows: isExact ? rows : [] }];
    }),
  );
}
