/**
 * The claims of one `transact` call (TX-56). An advisory lock holds back only those who request one, so a
 * slow transaction would lose each time to fast ones that never conflict. It then claims what its last
 * attempt used, from the leader of each shard. Without a claim the next attempt starts anyway.
 */
import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";
import type { ClusterState } from "../session/cluster-state.ts";
import type { SessionHost } from "../session/session-host.ts";
import { onlyRowsOf } from "../session/write-intent.ts";
import type { RowsRead } from "../shard/transaction.ts";
import { CLAIM_MAX_MS, type ClaimRequest } from "./claim-request.ts";

/** Others wait for a claimant, so it must have had this many conflicts, over this many milliseconds. */
const CONFLICTS_MIN = 2;
const STARVED_MS = 1000;
/** After this many conflicts despite a claim, each attempt probably uses other rows, so it claims tables. */
const EXACT_CLAIMS_MAX = 2;
/** For more rows in one shard it claims their tables too, so that the leader does not stop to lock each. */
const ROWS_MAX = 4096;
/** A claim lasts this long beyond twice the last attempt, in milliseconds. */
const SLACK_MS = 500;

type Claimed = Pick<ClaimRequest, "keys" | "ranges" | "rows">;
const NOTHING: Claimed = { keys: [], ranges: [], rows: [] };

export class ClaimClient {
  readonly #host: SessionHost;
  readonly #since: CommitTimestamp;
  readonly #firstConflictAt: number;
  #conflicts = 0;
  #failedClaims = 0;
  #attemptMs = 0;
  /** The claim of the current attempt. `requested` resolves with the shards that may have it. */
  #current: { readonly token: number; readonly requested: Promise<readonly number[]> } | undefined =
    undefined;

  /** Called at the first conflict. */
  constructor(host: SessionHost) {
    this.#host = host;
    this.#since = host.clock.next();
    this.#firstConflictAt = host.runtime.now();
  }

  /** The random part of the id with which the current attempt passes its own claim. */
  get token(): number | undefined {
    return this.#current?.token;
  }

  /** Whether the next attempt should have a claim. */
  get isStarving(): boolean {
    return this.#conflicts >= CONFLICTS_MIN && this.#host.runtime.now() - this.#firstConflictAt >= STARVED_MS;
  }

  /** Called for an attempt that has lost to a committed transaction, before `end`. */
  noteConflict(attemptMs: number): void {
    this.#conflicts++;
    this.#attemptMs = attemptMs;
    if (this.#current !== undefined) this.#failedClaims++;
  }

  /** Resolves once the writers that came earlier have ended, and the host has seen their commits. */
  async take(former: ClusterState): Promise<void> {
    const token = this.#host.randomId();
    const holdMs = Math.min(CLAIM_MAX_MS, Math.ceil(2 * this.#attemptMs) + SLACK_MS);
    const claims = claimsOf(former, this.#failedClaims >= EXACT_CLAIMS_MAX);
    const requests = Array.from(claims, ([shard, claimed]) => this.#send(shard, token, holdMs, claimed));
    this.#current = { token, requested: Promise.all(requests).then(() => [...claims.keys()]) };
    await this.#current.requested;
  }

  /** Releases the claim. A release that overtook its request would have no effect. */
  end(): void {
    if (this.#current === undefined) return;
    const { requested, token } = this.#current;
    this.#current = undefined;
    void requested.then((shards) => Promise.all(shards.map((shard) => this.#send(shard, token, 0, NOTHING))));
  }

  async #send(shard: number, token: number, holdMs: number, claimed: Claimed): Promise<void> {
    try {
      const request = { token, since: this.#since, holdMs, ...claimed };
      const response = await this.#host.shards.ask(shard, { kind: "claim", request });
      if (response.kind === "valid" && response.clock !== undefined) this.#host.observe(response.clock);
    } catch {
      // Earlier releases reject the request. In an outage the attempt itself fails with the reason.
    }
  }
}

/** By shard, what other transactions must not change if this attempt is to commit. */
function claimsOf(state: ClusterState, claimsTables: boolean): Map<number, Claimed> {
  const placement = state.followKeys() ?? state.host.shards.placement;
  const used = new Map<number, { keys: string[]; ranges: readonly KeyRange[]; rows: RowsRead[] }>();
  for (const [shard, { reads, ranges, rows = [] }] of state.isolation === "serializable"
    ? state.validations()
    : [])
    used.set(shard, { keys: reads.map(({ key }) => key), ranges, rows: [...rows] });
  for (const { key, intent } of state.writes.entries) {
    const shard = placement.shardOf(key);
    if (!used.has(shard)) used.set(shard, { keys: [], ranges: [], rows: [] });
    const { keys, rows } = used.get(shard)!;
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
